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

TEST(TrainingShare, IsKnownInEachWindowOfATrace) {
  const Scratch scratch;
  std::string trace = nlohmann::json{{"time", 0}, {"workload", job("long", 1)}}.dump() + "\n";
  for (int i = 1; i < 9; ++i) trace += line(100 * i, 10, job("short", 1));
  const nlohmann::json report = nlohmann::json::parse(
      tessera(simulate(scratch, trace, {"--windows", "3", "-o", "json"})).out);
  ASSERT_EQ(report["runs"].size(), 3U);
  for (const nlohmann::json& each : report["runs"]) EXPECT_EQ(each["trainingShare"], 1);
}

/// One rack has four trays. A small job arrives every 100 s, and runs for 350 s.
struct Chain : testing::Test {
  static nlohmann::json queued(const std::string& name, int pods) {
    nlohmann::json own = job(name, pods);
    own["metadata"]["labels"]["kueue.x-k8s.io/queue-name"] = "team-0";
    own["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = 0;
    return own;
  }
  nlohmann::json run(const std::string& keys, std::string trace) {
    for (int i = 1; i <= 100; ++i) trace += line(100 * i - 1, 350, queued("small", 1));
    const Answer answer = tessera(
        {"simulate", "-C", cluster, "--trace", scratch.file("t.jsonl", trace), "--profile=p", "-o",
         "json", "--exit-zero", "--config",
         scratch.file("c.yaml",
                      "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nprofiles:\n- {name: "
                      "p, extends: general, " +
                          keys + "}\n")});
    EXPECT_EQ(answer.exit, 0) << answer.err;
    return nlohmann::json::parse(answer.out);
  }

  const Scratch scratch;
  const std::string cluster = scratch.file(
      "cluster.jsonl",
      tessera({"generate", "cluster", "--racks", "1", "--trays", "4", "--queues", "1"}).out);
};

TEST_F(Chain, LosesOnlyItsGapsWithAWindow) {
  const nlohmann::json chain{{"time", 0},
                             {"resubmit", {{"everySeconds", 990}, {"gapSeconds", 10}}},
                             {"workload", queued("long", 3)}};
  const std::string trace = chain.dump() + "\n";
  const nlohmann::json with = run("replacement: {protectedGpus: 12}", trace),
                       without =
                           run("replacement: {protectedGpus: 12, successorWindow: 0s}", trace);
  EXPECT_NEAR(with["trainingShare"], 0.99, 0.001);
  EXPECT_EQ(with["permanentGangs"].size(), 1U);
  EXPECT_EQ(with["permanentGangs"][0]["resubmissions"], 10);
  EXPECT_GT(with["displaced"], 10);
  EXPECT_LT(without["trainingShare"], 0.5);
}

/// Each job of the chain already waits when its predecessor ends.
TEST_F(Chain, LetsAnotherProtectedGangStartAfterMaxDelay) {
  std::string trace = line(5, 100, queued("other", 4));
  for (int i = 0; i < 10; ++i) trace += line(std::max(0, 1000 * i - 50), 1000, queued("long", 3));
  const auto longest_wait = [&](const std::string& max_delay) {
    const nlohmann::json report = run(
        "replacement: {protectedGpus: 12}, backfill: {noLimitDelay: 2500s, maxDelay: " + max_delay +
            "}",
        trace);
    return report["totalWaitSeconds"]["bySize"][1]["max"].get<double>();
  };
  EXPECT_LT(longest_wait("2500s"), 3400);
  EXPECT_GT(longest_wait("0s"), 9000);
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

TEST_F(Pretraining, TuneFindsGeneral) {
  const Answer answer =
      run("tune", kLong,
          {"--seeds", "8", "--hold-back", "4", "--runs", "5", "--out", scratch.path("tuned.yaml"),
           "--objective", scratch.file("objective.yaml", "maximise: {metric: trainingShare}")});
  EXPECT_THAT(answer.out, testing::StartsWith("general is recommended")) << answer.err;
  EXPECT_THAT(answer.out, HasSubstr("cost       quota does not protect smaller gangs"));
  EXPECT_THAT(read_file(scratch.path("tuned.yaml")),
              HasSubstr("- name: tuned\n  extends: general\nprofileRules:"));
}

TEST_F(Pretraining, FaultsOfAMixNameTheirField) {
  const std::pair<const char*, const char*> cases[] = {
      {"- {permanent: 1, gpus: 8, run: {median: 1h}}", "mix.yaml:4.*run.*with permanent"},
      {"- {permanent: 1, gpus: 8, pods: 2, slice: 1}", "mix.yaml:4.*slice.*with pods"},
      {"- {permanent: 1, gpus: 512, slice: 19}", "mix.yaml:4.*does not fit"},
      {"- {gpus: 8, run: {mean: 1h}, resubmit: {every: 1h}}", "mix.yaml:4.*resubmit.*permanent"},
      {"- {permanent: 1, gpus: 8, resubmit: {every: 0s}}", "mix.yaml:4.*resubmit.every"},
      {"- {permanent: 2, gpus: 512}", "mix.yaml:4.*leave no GPU"}};
  for (const auto& [classes, message] : cases)
    EXPECT_THAT(run("simulate", classes, {}).err, testing::ContainsRegex(message));
}

}  // namespace
}  // namespace tessera::app_test
