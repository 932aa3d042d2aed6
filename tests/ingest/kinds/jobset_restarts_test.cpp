// SPDX-License-Identifier: Apache-2.0
#include "ingest/kinds/failures/jobset_restarts.h"

#include <gtest/gtest.h>

#include "ingest/reader/reader.h"
#include "tests/ingest/load/loading.h"

namespace tessera::test::jobset_restarts_test {
namespace {

struct Counter : reader::Sink {
  void object(const reader::Object& object) override {
    spare = ingest::spare_restarts_of(object.root);
  }
  void error(Error error) override { ADD_FAILURE() << error.text(); }
  std::int64_t spare = -1;
};

/// The JobSet has the jobs "w" and "x", and may restart three times. `job` goes into both.
std::int64_t spare(const std::string& rules, const std::string& job = "",
                   const std::string& status = "") {
  const std::string of_job = "template: {spec: {" + job + "}}}";
  Counter counter;
  reader::read_text("{apiVersion: v1, kind: JobSet, spec: {replicatedJobs: [{name: w, " + of_job +
                        ", {name: x, " + of_job + "], failurePolicy: {maxRestarts: 3, rules: [" +
                        rules + "]}}, status: {" + status + "}}",
                    "set.yaml", {}, counter);
  return counter.spare;
}

const std::string kUnlimited = "{action: RestartJobSetAndIgnoreMaxRestarts}";

TEST(JobSetRestarts, TheFirstRuleThatWouldMatchDecides) {
  EXPECT_EQ(spare(""), 3);
  EXPECT_EQ(spare(kUnlimited + ", {action: FailJobSet}"), INT64_MAX);
  EXPECT_EQ(spare("{action: FailJobSet}, " + kUnlimited), 0);
  EXPECT_EQ(spare("{action: RestartJob}, " + kUnlimited), 3);
  EXPECT_EQ(spare("{action: FailJobSet, onJobFailureReasons: [PodFailurePolicy]}"), 3);
  EXPECT_EQ(spare("{action: FailJobSet, onJobFailureMessagePatterns: [exit code 42]}"), 3);
  EXPECT_EQ(spare("{action: FailJobSet, onJobFailureMessagePatterns: ['(', backoff.limit]}"), 0);
}

TEST(JobSetRestarts, TheWorstJobCounts) {
  EXPECT_EQ(spare("{action: FailJobSet, targetReplicatedJobs: [x]}, " + kUnlimited), 0);
  EXPECT_EQ(spare("{action: RestartJobAndIgnoreMaxRestarts, targetReplicatedJobs: [x]}"), 3);
}

TEST(JobSetRestarts, ThePolicyOfAJobSaysHowItFails) {
  const auto on_disruption = [](const std::string& action) {
    return "podFailurePolicy: {rules: [{action: " + action +
           ", onPodConditions: [{type: DisruptionTarget}]}]}";
  };
  const std::string rule = "{action: FailJobSet, onJobFailureReasons: [PodFailurePolicy]}";
  EXPECT_EQ(spare(rule, on_disruption("FailJob")), 0);
  EXPECT_EQ(spare("{action: FailJobSet}", on_disruption("Ignore")), INT64_MAX);
  EXPECT_EQ(spare("{action: RestartJobSetAndIgnoreMaxRestarts, onJobFailureMessagePatterns: [a]}",
                  on_disruption("FailJob")),
            3);
}

TEST(JobSetRestarts, OnlySomeRestartsCount) {
  EXPECT_EQ(spare("", "", "restarts: 9, restartsCountTowardsMax: 1"), 2);
  EXPECT_EQ(spare("", "", "restarts: 1, currentInPlaceRestartAttempt: 3"), 1);
  EXPECT_EQ(spare("", "", "replicatedJobsStatus: [{jobRestartsCountTowardsMax: [2, 5]}]"), 0);
}

TEST(JobSetLimit, IsTheShorterOfItsOwnAndThatOfItsJobs) {
  const auto minutes = [](const std::string& own, const std::string& of_job) {
    return load(
               "",
               "{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: s}, spec: {" +
                   own + "replicatedJobs: [{name: w, template: {spec: {" + of_job +
                   "template: {spec: {containers: [{name: c}]}}}}}]}}")
               .inventory.workloads.at(0)
               .limit /
           60'000'000'000;
  };
  EXPECT_EQ(minutes("activeDeadlineSeconds: 120, ", ""), 2);
  EXPECT_EQ(minutes("activeDeadlineSeconds: 120, ", "activeDeadlineSeconds: 60, "), 1);
  EXPECT_EQ(minutes("", "activeDeadlineSeconds: 180, "), 3);
}

}  // namespace
}  // namespace tessera::test::jobset_restarts_test
