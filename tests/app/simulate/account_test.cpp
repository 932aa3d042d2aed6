// SPDX-License-Identifier: Apache-2.0
// The nine parts of the GPU-hours, and total waits. The figures are worked out by hand.
#include <gmock/gmock.h>

#include "tests/support/engine_story.h"

namespace tessera::test {
namespace {

using testing::ElementsAre;

/// Returns the parts of the first 1,000 seconds in node-seconds, and then the total wait of the
/// first job.
std::vector<std::int64_t> account_of(Story story) {
  story.jobs.push_back({1000, 1, 1});
  core::SimulationResult result;
  story.simulate(&result);
  std::vector<std::int64_t> parts;
  parts.reserve(core::GpuAccount::kParts + 1);
  for (const double hours : result.account.hours) parts.push_back(std::llround(hours * 3600 / 4));
  parts.push_back(result.total_wait_of[0] / 1'000'000'000);
  return parts;
}

TEST(GpuAccount, AReplacedPodRestartsItsJobFromTheCheckpoint) {
  Story story{.jobs = {{.pods = 2, .run = 500, .checkpoint = 100, .start = 10}},
              .failures = {{250, 0, 70}}};
  EXPECT_THAT(account_of(story), ElementsAre(1000, 20, 0, 2 * (40 + 10), 0, 70, 0, 0, 2810, 0));
  story.jobs[0].recovers_from_memory = true;
  EXPECT_THAT(account_of(story), ElementsAre(1000, 20, 0, 0, 0, 70, 0, 0, 2910, 0));
}

TEST(GpuAccount, AStallCountsAsAWait) {
  const Story story{.jobs = {{0, 4, 500}}, .failures = {{250, 0, 70}}};
  EXPECT_THAT(account_of(story), ElementsAre(2000, 0, 0, 1000, 280, 0, 0, 0, 720, 70));
}

TEST(GpuAccount, AVictimLosesItsWorkUpToItsReleaseAndItsNextStart) {
  const Story story{{{.pods = 3, .run = 500, .checkpoint = 100, .start = 10}, {220, 2, 100, 1}}};
  EXPECT_THAT(account_of(story),
              ElementsAre(1700, 30, 3 * (40 + 10), 0, 0, 0, 0, 30 + 200, 1890, 100));
}

TEST(GpuAccount, GpusThatQuotaKeepsIdleAreFragmented) {
  const Story story{{{0, 2, 100}, {0, 2, 100}}, "", {2}};
  EXPECT_THAT(account_of(story), ElementsAre(400, 0, 0, 0, 0, 0, 200, 0, 3400, 0));
}

}  // namespace
}  // namespace tessera::test
