// SPDX-License-Identifier: Apache-2.0
// How the gangs of a kind follow its size and its status in a server.
#include <gmock/gmock.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

struct KindChanges : testing::Test, Served {
  KindChanges() {
    for (int i = 0; i < 8; ++i) write(node_yaml(i));
  }
  const std::string pod_spec =
      "spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]}";
  const std::string scheduled = "annotations: {tessera.dev/scheduled: 'true'}";
};

TEST_F(KindChanges, AnAutoscaledRayClusterKeepsItsHeadAtAnySize) {
  const auto scale = [&](int replicas) {
    EXPECT_LT(write("{apiVersion: ray.io/v1, kind: RayCluster, metadata: {name: r, annotations: "
                    "{kueue.x-k8s.io/elastic-job: 'true'}}, spec: {enableInTreeAutoscaling: true, "
                    "autoscalerOptions: {resources: {}}, headGroupSpec: {template: {" +
                    pod_spec + "}}, workerGroupSpecs: [{groupName: w, numOfHosts: 2, replicas: " +
                    std::to_string(replicas) +
                    ", template: {metadata: {annotations: {kueue.x-k8s.io/podset-slice-size: '2', "
                    "kueue.x-k8s.io/podset-slice-required-topology: nvidia.com/gpu.clique}}, " +
                    pod_spec + "}}]}}"),
              300);
  };
  write(job_yaml("first", 1));
  scale(0);
  remove(job_yaml("first", 1));  // A head that was placed again would take this node.
  for (const int replicas : {1, 2, 0, 3}) {
    scale(replicas);
    ASSERT_THAT(nodes("raycluster-r"), testing::StartsWith("n1 ")) << replicas;
    EXPECT_EQ(gang("raycluster-r")->admission->pods(), 1 + 2 * replicas);
  }
}

TEST_F(KindChanges, SparkHasItsInitialExecutorsAndTheSelectorOfTheApplication) {
  write(
      "{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: s}, "
      "spec: {nodeSelector: {pool: a}, dynamicAllocation: {enabled: true, minExecutors: 2, "
      "initialExecutors: 3}, executor: {nodeSelector: {os: linux}}}}");
  const auto& pod_sets = gang("sparkapplication-s")->workload->gang.pod_sets;
  EXPECT_THAT(pod_sets.at(0).filter.node_selector, testing::SizeIs(1));
  EXPECT_THAT(pod_sets.at(1).filter.node_selector, testing::SizeIs(2));
  EXPECT_EQ(pod_sets.at(1).count, 3);
}

TEST_F(KindChanges, AVolcanoJobInAClusterWaitsForItsPodsAndEndsWhenAborted) {
  const std::string job =
      "{apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: v, " + scheduled +
      "}, spec: {tasks: [{replicas: 1, template: {" + pod_spec + "}}]}";
  write(job + "}", {.facts = true});
  EXPECT_EQ(nodes("job-v"), "");
  EXPECT_THAT(gang("job-v")->workload->held_by, testing::HasSubstr("enqueued the PodGroup"));
  write(job + ", status: {state: {phase: Aborted}}}", {.facts = true});
  EXPECT_TRUE(gang("job-v")->finished());
}

}  // namespace
}  // namespace tessera::test
