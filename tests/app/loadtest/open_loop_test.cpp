// SPDX-License-Identifier: Apache-2.0
// The open loop of a load test, in virtual time with one connection.
#include "app/loadtest/open_loop.h"

#include <gtest/gtest.h>

#include "app/loadtest/thresholds.h"
#include "tests/app/run_tessera.h"

namespace tessera::app {
namespace {

constexpr std::int64_t kMs = 1'000'000;

/// Each answer takes 1 ms, but for that to gang `slow`. Gang 7 gets 429.
LoadFigures drive_with_stall(const LoadPlan& plan, std::int64_t slow, std::int64_t stall_ms,
                             std::int64_t oversleep_ms = 0) {
  std::int64_t now = 0;
  OpenLoop loop(plan);
  loop.drive({[&] { return now; },
              [&](std::int64_t time) {
                now = std::max(now, time + oversleep_ms * kMs);
                return true;
              },
              [&](std::int64_t first, std::int64_t count) {
                now += kMs * (first == slow ? stall_ms : 1);
                return std::vector<int>(static_cast<std::size_t>(count), first == 7 ? 429 : 201);
              }});
  return loop.take_figures();
}

TEST(OpenLoop, APauseOfOneSecondShowsInTheLatencyOfAllGangsThatItDelayed) {
  const LoadFigures figures = drive_with_stall({100, 0, 10'000 * kMs}, 500, 1000);
  EXPECT_EQ(figures.offered(), 1000);
  EXPECT_EQ(figures.failed_by_code, (std::map<int, std::int64_t>{{429, 1}}));
  // Each later gang waits 9 ms less, and p99 of 999 is the tenth longest.
  EXPECT_NEAR(figures.durable.percentile(99).value(), 0.919, 0.01);
  EXPECT_DOUBLE_EQ(figures.durable.percentile(100).value(), 1);
  EXPECT_NEAR(figures.service.percentile(99).value(), 0.001, 0.00002);
  EXPECT_EQ(figures.sent_late, 0);
  EXPECT_DOUBLE_EQ(figures.gangs_per_second(), 99.9);
}

TEST(OpenLoop, GangsThatAreTenSecondsLateAreDropped) {
  const LoadFigures figures = drive_with_stall({1, 0, 20'000 * kMs}, 0, 14'500);
  EXPECT_EQ(figures.dropped, 4);
  EXPECT_EQ(figures.offered(), 20);
}

TEST(OpenLoop, TheWarmUpIsNotCountedAlsoInsideABatch) {
  const LoadFigures figures = drive_with_stall({100, 250 * kMs, 1000 * kMs, 10}, 0, 150);
  EXPECT_EQ(figures.submitted, 100);
  EXPECT_DOUBLE_EQ(figures.durable.percentile(100).value(),
                   0.091);  // the first of a batch waits for the last
}

TEST(OpenLoop, ItsOwnDelayIsToldApart) {
  EXPECT_EQ(drive_with_stall({10, 0, 500 * kMs}, -1, 0, 20).sent_late, 5);
}

TEST(OpenLoop, ARampShowsTheRateAtWhichTheServerFallsBehind) {
  // The server answers 1,000 gangs per second. The steps have the mean rates 200, 400, ... 2,000.
  const LoadPlan plan{100, 1000 * kMs, 10'000 * kMs, 1, 2100};
  const LoadFigures figures = drive_with_stall(plan, -1, 0);
  ASSERT_EQ(figures.steps.size(), 10U);
  EXPECT_EQ(figures.offered(), 11'000);
  for (std::size_t i = 0; i < 10; ++i) {
    const LoadFigures::Step& step = figures.steps[i];
    EXPECT_EQ(step.offered, 200 * (i + 1));
    EXPECT_EQ(step.submitted, step.offered);
    EXPECT_EQ(step.durable.percentile(99).value() > 0.002, i >= 4) << i;
  }
  for (std::int64_t gang = 0; gang < 11'100; gang += 7)
    EXPECT_EQ(plan.gangs_before(plan.planned(gang) + 1000), gang + 1);
}

TEST(Thresholds, HoldOnlyWithinTheirBounds) {
  const app_test::Scratch scratch;
  const LoadFigures figures = drive_with_stall({100, 0, 10'000 * kMs}, 500, 1000);
  const std::pair<std::string, bool> cases[] = {
      {"submitToDurableSeconds, percentile: 99, max: 500ms", false},
      {"submitToDurableSeconds, percentile: 50, max: 0.002", true},
      {"serviceSeconds, percentile: 99.5, max: 2ms", true},
      {"serviceSeconds, percentile: max, max: 2ms", false},
      {"gangsPerSecond, min: 99", true},
      {"failed, max: 0", false},
      {"dropped, max: 0", true}};
  std::vector<Error> errors;
  for (const auto& [text, holds] : cases) {
    const Threshold read =
        read_thresholds(scratch.file("t.yaml", "thresholds: [{metric: " + text + "}]"), errors)
            .at(0);
    EXPECT_TRUE(errors.empty()) << text;
    EXPECT_EQ(read.holds(figures), holds) << text;
  }
  EXPECT_FALSE((Threshold{"serviceSeconds", 99, {}, 1}.holds({})));
  for (const std::string text :
       {"serviceSeconds, max: 1", "failed", "speed, min: 1", "failed, percentile: 9, max: 1"}) {
    read_thresholds(scratch.file("t.yaml", "thresholds: [{metric: " + text + "}]"), errors);
    EXPECT_EQ(errors.size(), 1u) << text;
  }
}

}  // namespace
}  // namespace tessera::app
