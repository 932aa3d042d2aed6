// SPDX-License-Identifier: Apache-2.0
// What a load test measures of the scheduling, in virtual time.
#include "app/loadtest/gang_meter.h"

#include <gtest/gtest.h>

#include "app/loadtest/scheduling_report.h"
#include "app/loadtest/thresholds.h"
#include "tests/app/run_tessera.h"

namespace tessera::app {
namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

/// The cluster has 100 GPUs, and the test lasts 100 s. Gang 0 takes two racks where one would do,
/// and loses them to gang 1 after 25 s. Gang 2 never starts.
LoadFigures figures_of_an_eviction() {
  GangMeter meter(100, 0, 100 * kSecond);
  meter.submit(0, {80, 0, {4}, 1, 2 * kSecond, 50 * kSecond, 10 * kSecond}, 0, 0);
  meter.observe(0, GangMeter::Holding{{20}, 2}, 0);
  meter.submit(1, {40, 9, {4}, 1, 0, 15 * kSecond}, 20 * kSecond, 20 * kSecond);
  meter.observe(1, std::nullopt, 20 * kSecond);
  meter.observe(0, std::nullopt, 25 * kSecond);
  meter.observe(1, GangMeter::Holding{{10}, 1}, 25 * kSecond);
  EXPECT_EQ(meter.take_ended(40 * kSecond).at(0).gang, 1);
  meter.observe(0, GangMeter::Holding{{20}, 1}, 40 * kSecond);
  meter.submit(2, {4, 0, {4}}, 60 * kSecond, 60 * kSecond);
  meter.observe(2, std::nullopt, 60 * kSecond);
  // It starts for 2 s again, and has kept 20 of its 50 s.
  EXPECT_EQ(meter.take_ended(100 * kSecond).at(0).time, 72 * kSecond);
  EXPECT_EQ(meter.remaining(), std::vector<std::int64_t>{2});
  LoadFigures figures;
  figures.scheduling = meter.finish(100 * kSecond);
  return figures;
}

TEST(GangMeter, CountsEvictionsUseAndRacksOverTime) {
  const SchedulingFigures own = figures_of_an_eviction().scheduling;
  EXPECT_EQ(own.admitted, 2);
  EXPECT_EQ(own.evictions, 1);
  EXPECT_DOUBLE_EQ(own.admissions_per_second, 0.03);
  const double first = 80 * 25, rest = 40 * 15 + 80 * 32;
  EXPECT_NEAR(own.gpu_use, (first + rest) / 10'000, 1e-9);
  EXPECT_NEAR(own.racks.ratio().value(), (2 * first + rest) / (first + rest), 1e-9);
}

TEST(GangMeter, AGangThatStillWaitsCountsWithItsWaitSoFar) {
  const LoadFigures figures = figures_of_an_eviction();
  const SchedulingFigures& own = figures.scheduling;
  EXPECT_EQ(own.all.waiting, 1);
  EXPECT_NEAR(own.by_size[0].seconds.percentile(50).value(), 40, 0.4);
  EXPECT_NEAR(own.by_priority.at(9).seconds.percentile(50).value(), 5, 0.05);
  EXPECT_EQ(limit_of({}, figures), Limit::kCapacity);
}

TEST(GangMeter, AnEvictedGangWorksAndMayFinishInItsGracePeriod) {
  GangMeter meter(8, 0, 100 * kSecond);
  for (const std::int64_t gang : {0, 1}) {
    meter.submit(gang, {4, 0, {4}, 0, 0, (20 + 30 * gang) * kSecond, 10 * kSecond}, 0, 0);
    meter.observe(gang, GangMeter::Holding{{1}}, 0);
  }
  for (const std::int64_t gang : {0, 1})
    meter.observe(gang, GangMeter::Holding{{1}, 0, true}, 5 * kSecond);
  EXPECT_EQ(meter.take_ended(35 * kSecond).at(0).time, 20 * kSecond);
  meter.observe(1, std::nullopt, 35 * kSecond);
  meter.observe(1, GangMeter::Holding{{1}}, 60 * kSecond);
  EXPECT_EQ(meter.take_ended(100 * kSecond).at(0).time, 80 * kSecond);
  const SchedulingFigures own = meter.finish(100 * kSecond);
  EXPECT_EQ(own.evictions, 2);
  EXPECT_NEAR(own.gpu_use, 4.0 * (20 + 35 + 20) / 800, 1e-9);
}

TEST(GangMeter, SlowEndsBlameTheServer) {
  LoadFigures figures;
  EXPECT_EQ(limit_of({}, figures), Limit::kNone);
  figures.scheduling.ends.add(3);
  EXPECT_EQ(limit_of({}, figures), Limit::kServer);
}

TEST(GangMeter, ThresholdsBoundEachFigure) {
  const app_test::Scratch scratch;
  const LoadFigures figures = figures_of_an_eviction();
  const std::string wait = "submitToAdmissionSeconds, percentile: 99, ";
  const std::pair<std::string, bool> cases[] = {{wait + "max: 6s", false},
                                                {wait + "max: 6s, where: {priority: 9}", true},
                                                {wait + "max: 6s, where: {priority: 8}", false},
                                                {wait + "max: 1s, where: {gpus: '>64'}", true},
                                                {"waiting, max: 0", false},
                                                {"evictions, max: 1", true},
                                                {"gpuUse, min: 0.6", false},
                                                {"rackRatio, max: 1.4", true},
                                                {"admissionsPerSecond, min: 1", false}};
  for (const auto& [bound, holds] : cases) {
    std::vector<Error> errors;
    const auto read =
        read_thresholds(scratch.file("t.yaml", "thresholds: [{metric: " + bound + "}]"), errors);
    ASSERT_TRUE(errors.empty()) << errors[0].text();
    EXPECT_EQ(read.at(0).holds(figures), holds) << bound;
  }
}

}  // namespace
}  // namespace tessera::app
