// SPDX-License-Identifier: Apache-2.0
// Displacement in simulated stories, with the repairs of the standalone server and of a cluster.
#include <gmock/gmock.h>

#include "tests/support/engine_story.h"

namespace tessera::test {
namespace {

using testing::HasSubstr;
using testing::Not;

/// Job 0 has the whole rack, and loses a node from 100 s to 1000 s. Job 1 then takes a node.
Story lost_rack() {
  return {.jobs = {{.pods = 4, .run = 5000}, {.at = 10, .run = 9000, .queue = 1}},
          .quotas = {4, 4},
          .failures = {{100, 0, 900}},
          .protected_nodes = 3};
}

TEST(SimulatedDisplacement, ARecoveringGangTakesItsRackBack) {
  EXPECT_THAT(text_of(lost_rack().simulate()),
              HasSubstr("700 starts j1, 1000 evicted j1, 1030 released j1, 1030 starts j0, "));
}

TEST(SimulatedDisplacement, EachLimitKeepsTheVictim) {
  const std::function<void(Story&)> limits[] = {
      [](Story& story) { story.protected_nodes = 0; },
      [](Story& story) { story.protected_nodes = 5; },
      [](Story& story) { story.jobs[1].pods = 3; },
      [](Story& story) { story.jobs[1].priority = 1; },
      [](Story& story) { story.jobs[0].priority = 3; },  // This class never preempts.
      [](Story& story) {
        story.quotas = {1, 7};
      },  // The victim could reclaim its quota.
      [](Story& story) {
        story.is_kai = true;  // The victim is not preemptible.
        story.jobs[0].priority = story.jobs[1].priority = 2;
      }};
  for (const auto& limit : limits) {
    Story story = lost_rack();
    limit(story);
    EXPECT_THAT(text_of(story.simulate()), Not(HasSubstr("1000 evicted j1"))) << &limit - limits;
  }
}

TEST(SimulatedDisplacement, OnlyInAClusterDoesAnOpenSlotDisplace) {
  Story story = lost_rack();
  story.jobs[0].pods = 3;
  EXPECT_THAT(text_of(story.simulate()), HasSubstr("700 evicted j0, "));
  story.repairs_as_cluster = true;
  EXPECT_THAT(text_of(story.simulate()),
              testing::AllOf(HasSubstr("100 evicted j1, "), HasSubstr("130 moves j0, "),
                             Not(HasSubstr("evicted j0"))));
}

TEST(SimulatedDisplacement, NoGangWaitsForADrainedNode) {
  Story story = lost_rack();
  story.repairs_as_cluster = true;
  EXPECT_EQ(text_of(story.simulate(), "evicted"), "700 j0, 1000 j1, ");
  story.failures[0].is_drained = true;
  EXPECT_EQ(text_of(story.simulate(), "evicted"), "103 j0, 1000 j1, ");
}

}  // namespace
}  // namespace tessera::test
