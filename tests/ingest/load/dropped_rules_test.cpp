// SPDX-License-Identifier: Apache-2.0
// Rules of other controllers that Tessera does not follow are named.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/ingest/load/loading.h"

namespace tessera::test {
namespace {

std::vector<std::string> dropped_rules(const std::string& manifest) {
  return load("", manifest).inventory.workloads.at(0).not_honoured;
}

TEST(DroppedRules, IncludeTheNodeSelectorsOfExclusiveChildJobs) {
  const auto of_set = [](const std::string& own, const std::string& of_job) {
    return dropped_rules(
        "{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, metadata: {name: s, annotations: {" +
        own + "}}, spec: {replicatedJobs: [{name: w, template: {metadata: {annotations: {" +
        of_job + "}}, spec: {template: {spec: {containers: [{name: c}]}}}}}]}}");
  };
  const std::string key = "alpha.jobset.sigs.k8s.io/node-selector";
  const std::string both = "alpha.jobset.sigs.k8s.io/exclusive-topology: rack, " + key;
  EXPECT_THAT(of_set(both + ": 'true'", ""), testing::ElementsAre("annotation " + key));
  EXPECT_THAT(of_set("", both + ": ''"), testing::ElementsAre("annotation " + key));
  EXPECT_THAT(of_set(key + ": 'true'", ""), testing::IsEmpty());
}

TEST(DroppedRules, IncludeTheOtherGpusThatKaiCounts) {
  const auto of_pod = [](const std::string& queue_label, const std::string& resource) {
    return dropped_rules("{apiVersion: v1, kind: Pod, metadata: {name: p, labels: {" + queue_label +
                         ": q}}, spec: {containers: [{name: c, resources: {limits: {" + resource +
                         ": 1}}}]}}");
  };
  for (const char* resource : {"nvidia.com/mig-1g.5gb", "amd.com/gpu"}) {
    EXPECT_THAT(of_pod("kai.scheduler/queue", resource),
                testing::ElementsAre(testing::EndsWith(resource)));
    EXPECT_THAT(of_pod("kueue.x-k8s.io/queue-name", resource), testing::IsEmpty());
  }
  EXPECT_THAT(of_pod("kai.scheduler/queue", "nvidia.com/gpu"), testing::IsEmpty());
}

}  // namespace
}  // namespace tessera::test
