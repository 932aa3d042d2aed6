// SPDX-License-Identifier: Apache-2.0
// Where the limit of a gang comes from (docs/guide/backfill.md).
#include <gtest/gtest.h>

#include "tests/ingest/load/loading.h"

namespace tessera::test {
namespace {

const std::string kLimitPods = "{spec: {containers: [{name: pytorch, image: app}]}}";

std::int64_t limit_seconds(const std::string& head, const std::string& spec,
                           const std::string& labels = "") {
  const ingest::Loaded loaded = load("", "---\n{" + head + ", metadata: {name: a, labels: {" +
                                             labels + "}}, spec: {" + spec + "}}");
  EXPECT_EQ(texts(loaded.errors), "");
  return loaded.inventory.workloads.at(0).limit / 1'000'000'000;
}

TEST(GangLimits, TheSmallestOfFieldAndLabelCounts) {
  const std::string job = "apiVersion: batch/v1, kind: Job", pods = "template: " + kLimitPods;
  const std::string label = "kueue.x-k8s.io/max-exec-time-seconds: '60'";
  EXPECT_EQ(limit_seconds(job, pods), 0);
  EXPECT_EQ(limit_seconds(job, pods, label), 60);
  EXPECT_EQ(limit_seconds(job, "activeDeadlineSeconds: 90, " + pods, label), 60);
  EXPECT_EQ(limit_seconds(job, "activeDeadlineSeconds: 30, " + pods, label), 30);
  EXPECT_EQ(limit_seconds(job, "activeDeadlineSeconds: 9000000000000000000, " + pods), INT32_MAX);
}

TEST(GangLimits, EachKindHasItsField) {
  EXPECT_EQ(
      limit_seconds("apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload",
                    "maximumExecutionTimeSeconds: 5, podSets: [{name: main, count: 1, template: " +
                        kLimitPods + "}]"),
      5);
  EXPECT_EQ(limit_seconds("apiVersion: kubeflow.org/v1, kind: PyTorchJob",
                          "runPolicy: {activeDeadlineSeconds: 6}, pytorchReplicaSpecs: {Worker: "
                          "{replicas: 2, template: " +
                              kLimitPods + "}}"),
            6);
  EXPECT_EQ(limit_seconds("apiVersion: ray.io/v1, kind: RayJob",
                          "activeDeadlineSeconds: 7, rayClusterSpec: {headGroupSpec: {template: " +
                              kLimitPods + "}}"),
            7);
  EXPECT_EQ(limit_seconds(
                "apiVersion: batch/v1, kind: CronJob",
                "schedule: '@daily', jobTemplate: {spec: {activeDeadlineSeconds: 8, template: " +
                    kLimitPods + "}}"),
            8);
}

TEST(GangLimits, AJobSetHasTheLargestIfAllItsJobsHaveOne) {
  const auto job_set = [](const std::string& second) {
    return limit_seconds(
        "apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet",
        "replicatedJobs: [{name: x, template: {spec: {activeDeadlineSeconds: 10, template: " +
            kLimitPods + "}}}, {name: z, template: {spec: {" + second + "template: " + kLimitPods +
            "}}}]");
  };
  EXPECT_EQ(job_set("activeDeadlineSeconds: 20, "), 20);
  EXPECT_EQ(job_set(""), 0);
}

}  // namespace
}  // namespace tessera::test
