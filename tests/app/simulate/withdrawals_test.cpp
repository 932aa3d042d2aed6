// SPDX-License-Identifier: Apache-2.0
// Admissions that a preemptor withdraws in their own instant.
#include <gmock/gmock.h>

#include "tests/support/engine_story.h"

namespace tessera::test {
namespace {

using testing::HasSubstr;
using testing::Not;

/// Job 4 evicts job 3, and finds other room when job 0 ends. Job 6 then withdraws it.
TEST(Withdrawal, APreemptorGetsItsVictimsRoomBeforeAYoungerJobOfItsQueue) {
  const Story story{.jobs = {{.pods = 3, .run = 50},
                             {.pods = 3, .run = 900},
                             {.pods = 1, .run = 900, .priority = 2, .queue = 2},
                             {.pods = 4, .run = 900, .priority = 2, .queue = 1},
                             {.at = 30, .pods = 3, .run = 900, .queue = 2},
                             {.at = 31, .pods = 3, .run = 900, .queue = 2},
                             {.at = 32, .pods = 2, .run = 900, .priority = 1, .queue = 1}},
                    .quotas = {6, 2, 3},
                    .nodes = 11,
                    .shares_fairly = true};
  const StoryLog log = story.simulate();
  EXPECT_EQ(text_of(log, "evicted"), "30 j3, ");
  EXPECT_THAT(text_of(log, "starts"), HasSubstr(" 60 j4, "));
  EXPECT_THAT(text_of(log, "starts"), Not(HasSubstr(" 60 j5, ")));
}

/// Job 1 reclaims in order to grow, and then loses a node. Job 2 arrives as the victim ends.
TEST(Withdrawal, AGrowthIsWithdrawnAlthoughItsGangIsRepairedInTheSameInstant) {
  const Story story{.jobs = {{.pods = 2, .run = 900, .queue = 1, .grace = 40},
                             {.at = 60, .pods = 4, .run = 900, .least = 2},
                             {.at = 100, .run = 900, .priority = 2}},
                    .quotas = {4, 0},
                    .failures = {{90, 2, 5000}}};
  const std::string log = text_of(story.simulate());
  EXPECT_THAT(log, HasSubstr("100 moves j1, 100 starts j2, "));
  EXPECT_THAT(log, Not(HasSubstr("100 grows j1")));
}

}  // namespace
}  // namespace tessera::test
