// SPDX-License-Identifier: Apache-2.0
// Permanent gangs, the failures of a mix and the training share in `simulate` and `tune`.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/small_simulation.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

TEST(TrainingShare, IsTheWorkThatLastsUntilTheLastArrival) {
  const Scratch scratch;
  // It has checkpoints at 30 s and 60 s, and stands still from 70 s to 80 s.
  const std::string trace =
      nlohmann::json{{"time", 0}, {"checkpointSeconds", 30}, {"workload", job("long", 2)}}.dump() +
      "\n" + R"({"time":70,"nodeFailure":{"node":"h1","downSeconds":10}})" + "\n" +
      line(200, 1, job("last", 1));
  const nlohmann::json report =
      nlohmann::json::parse(tessera(simulate(scratch, trace, {"-o", "json"})).out);
  EXPECT_DOUBLE_EQ(report["trainingShare"], 0.9);
  EXPECT_EQ(report["permanentGangs"][0]["workload"], "default/job-long");
  EXPECT_EQ(report["permanentGangs"][0]["gpus"], 8);
}

struct Pretraining : testing::Test {
  Answer run(const std::string& verb, const std::string& classes, std::vector<std::string> more) {
    more.insert(more.begin(), {verb, "-C", cluster, "--load", "1.1", "--gangs", "400", "--repair",
                               "Cluster", "--mix", scratch.file("mix.yaml", kFailures + classes)});
    return tessera(more);
  }

  static constexpr const char* kFailures =
      "failures: [{rate: 0.02, down: {median: 12h}, drained: 0.8}]\nclasses:\n"
      "- {gpus: 8, run: {median: 8h, sigma: 1}}\n";
  static constexpr const char* kLong = "- {permanent: 1, gpus: 512, slice: 16, checkpoint: 30m}\n";
  const Scratch scratch;
  const std::string cluster = scratch.file(
      "cluster.jsonl", tessera({"generate", "cluster", "--racks", "10", "--queues", "1"}).out);
};

TEST_F(Pretraining, LongJobsTrainsMoreThanDefaultAndTheReportPlotsIt) {
  const std::string page = scratch.file("report.html", "");
  const Answer answer = run(
      "simulate", kLong,
      {"--seeds", "3", "--profile=default", "--profile=long-jobs", "-o", "json", "--report", page});
  const nlohmann::json training = nlohmann::json::parse(answer.out)["comparisons"].back();
  EXPECT_EQ(training["metric"], "trainingShare");
  EXPECT_GT(training["value"].get<double>(), training["baselineValue"].get<double>() + 0.1);
  EXPECT_THAT(read_file(page), HasSubstr("job-j0"));
}

TEST_F(Pretraining, TuneFindsLongJobs) {
  const Answer answer =
      run("tune", kLong,
          {"--seeds", "8", "--hold-back", "4", "--runs", "5", "--out", scratch.path("tuned.yaml"),
           "--objective", scratch.file("objective.yaml", "maximise: {metric: trainingShare}")});
  EXPECT_THAT(answer.out, testing::StartsWith("long-jobs is recommended")) << answer.err;
}

TEST_F(Pretraining, FaultsOfAMixNameTheirField) {
  const std::pair<const char*, const char*> cases[] = {
      {"- {permanent: 1, gpus: 8, run: {median: 1h}}", "mix.yaml:4.*run.*with permanent"},
      {"- {permanent: 1, gpus: 8, pods: 2, slice: 1}", "mix.yaml:4.*slice.*with pods"},
      {"- {permanent: 1, gpus: 512, slice: 19}", "mix.yaml:4.*does not fit"},
      {"- {permanent: 2, gpus: 512}", "mix.yaml:4.*leave no GPU"}};
  for (const auto& [classes, message] : cases)
    EXPECT_THAT(run("simulate", classes, {}).err, testing::ContainsRegex(message));
}

}  // namespace
}  // namespace tessera::app_test
