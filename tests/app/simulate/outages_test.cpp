// SPDX-License-Identifier: Apache-2.0
// Node failures in the trace of `tessera simulate`.
#include <gmock/gmock.h>

#include "tests/app/small_simulation.h"

namespace tessera::app_test {
namespace {

std::string failure(int time, const std::string& node, const nlohmann::json& down) {
  return nlohmann::json{{"time", time}, {"nodeFailure", {{"node", node}, {"downSeconds", down}}}}
             .dump() +
         "\n";
}

/// Job a has two pods for 100 s, and h1 is down from 40 s on.
nlohmann::json with_failure(const nlohmann::json& down, const std::string& profile) {
  const Scratch scratch;
  const Answer run = tessera(simulate(scratch, line(0, 100, job("a", 2)) + failure(40, "h1", down),
                                      {"-o", "json", "--profile", profile}));
  return nlohmann::json::parse(run.out);
}

TEST(SimulatedOutages, AGangLosesItsWorkAndAlsoTheOutageIfItWaits) {
  const nlohmann::json waits = with_failure(10, "default"), evicts = with_failure(10, "kueue-0.19");
  EXPECT_EQ(waits["nodeFailures"], 1);
  EXPECT_EQ(waits["evictions"], 0);
  EXPECT_EQ(waits["lostGpuSeconds"], 320 + 80);
  EXPECT_EQ(waits["makespanSeconds"], 150);
  EXPECT_EQ(evicts["evictions"], 1);
  EXPECT_EQ(evicts["lostGpuSeconds"], 320);
  EXPECT_EQ(evicts["makespanSeconds"], 150);
}

TEST(SimulatedOutages, AGangWaitsNoLongerThanMaxWait) {
  const nlohmann::json waits = with_failure(599, "default"), evicts = with_failure(601, "default");
  EXPECT_EQ(waits["evictions"], 0);
  EXPECT_EQ(waits["makespanSeconds"], 739);
  EXPECT_EQ(evicts["evictions"], 1);
  EXPECT_EQ(evicts["makespanSeconds"], 741);
}

TEST(SimulatedOutages, NoGangWaitsForANodeThatNeverReturns) {
  const nlohmann::json report = with_failure(nullptr, "default");
  EXPECT_EQ(report["evictions"], 1);
  EXPECT_EQ(report["waiting"], 1);
}

TEST(SimulatedOutages, AnUnknownNodeIsAnErrorOfItsLine) {
  const Scratch scratch;
  const Answer run = tessera(simulate(scratch, line(0, 1, job("a", 1)) + failure(0, "h9", 1)));
  EXPECT_EQ(run.exit, 3);
  EXPECT_THAT(run.err, testing::ContainsRegex("t.jsonl:2.*h9"));
}

TEST(SimulatedOutages, AGeneratedTraceHasFailuresAtItsRateAndAllItsGangsFinish) {
  const std::string cluster = source_file("examples/gb200/cluster");
  const Answer trace = tessera({"generate", "trace", "-C", cluster, "--mix", "mixed", "--gangs",
                                "300", "--failure-rate", "0.5"});
  ASSERT_EQ(trace.exit, 0) << trace.err;
  const nlohmann::json report = nlohmann::json::parse(
      tessera({"simulate", "-C", cluster, "--trace", "-", "-o", "json"}, trace.out).out);
  const double days =
      nlohmann::json::parse(lines_of(trace.out).back())["time"].get<double>() / 86'400;
  EXPECT_NEAR(report["nodeFailures"].get<double>() / (72 * days), 0.5, 0.1);
  EXPECT_GT(report["replacements"], 0);
  EXPECT_EQ(report["finished"], 300);
}

}  // namespace
}  // namespace tessera::app_test
