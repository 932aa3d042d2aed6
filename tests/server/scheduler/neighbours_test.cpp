// SPDX-License-Identifier: Apache-2.0
// Gangs that depend on other objects, which come and go one by one.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

const std::string kOneTray = "containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]";

std::string job_of_group(const std::string& metadata = "", const std::string& status = "") {
  return "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: j" + metadata +
         "}, spec: {parallelism: 2, template: {metadata: {annotations: {pod-group-name: g}}, spec: "
         "{schedulerName: kai-scheduler, " +
         kOneTray + "}}}, status: {" + status + "}}\n";
}

std::string pod_of_group(const std::string& name, const std::string& node) {
  return "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + name +
         ", annotations: {pod-group-name: g}, ownerReferences: [{apiVersion: batch/v1, kind: Job, "
         "name: j}]}, spec: {schedulerName: kai-scheduler, nodeName: '" +
         node + "', " + kOneTray + "}}\n";
}

struct ServedNeighbours : testing::TestWithParam<bool>, Served {
  ServedNeighbours() : Served(GetParam()) {
    write(queue_yamls(99)[0] + queue_yamls(99)[1]);
    write(node_yaml(0) + node_yaml(1) + node_yaml(2));
  }
};
INSTANTIATE_TEST_SUITE_P(BehindActors, ServedNeighbours, testing::Bool());

TEST_P(ServedNeighbours, APodGroupHoldsTheNodesOfItsJobFromBeforeItsPodsToItsEnd) {
  write(job_of_group());
  write(pod_group_yaml("g", 2));
  EXPECT_EQ(gang("job-j"), nullptr);
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 ");
  const auto answers = scheduler->write(*api::writes_of(pod_of_group("j-abc", ""), {}), now);
  settle();
  EXPECT_THAT(answers.at(0)->warnings,
              testing::Not(testing::Contains(testing::HasSubstr("admitted without"))));
  write(pod_of_group("j-abc", "n0") + pod_of_group("j-def", "n1"), {.facts = true});
  write(job_yaml("one", 1) + job_yaml("two", 2));
  restart();
  EXPECT_EQ(nodes("podgroup-g") + nodes("job-one") + nodes("job-two"), "n0 n1 n2 ");
  write(job_of_group("", "conditions: [{type: Complete, status: 'True'}]"), {.facts = true});
  remove(pod_of_group("j-abc", "n0") + pod_of_group("j-def", "n1"));
  EXPECT_EQ(nodes("job-two"), "n0 n1 ");
}

TEST_P(ServedNeighbours, AJobIsItsOwnGangWithoutItsPodGroupOrInACluster) {
  write(pod_group_yaml("g", 2));
  write(job_of_group());
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 ");
  remove(pod_group_yaml("g", 2));
  EXPECT_EQ(nodes("job-j"), "n0 n1 ");
  remove(job_of_group());
  write(pod_group_yaml("g", 2) + job_of_group(", annotations: {tessera.dev/scheduled: 'true'}"),
        {.facts = true});
  EXPECT_EQ(nodes("podgroup-g"), "");
}

TEST_P(ServedNeighbours, APodOwnsItsRackWhileItRuns) {
  const std::string metadata =
      "metadata: {name: x, annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: "
      "nvidia.com/gpu.clique}}";
  const std::string pod =
      "{apiVersion: v1, kind: Pod, " + metadata + ", spec: {nodeName: n2, " + kOneTray + "}}";
  write(pod);
  write("{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, " + metadata +
        ", spec: {leaderWorkerTemplate: {workerTemplate: {spec: {" + kOneTray + "}}}}}");
  take_snapshot();
  restart();
  EXPECT_EQ(nodes("leaderworkerset-x-0"), "");
  remove(pod);
  EXPECT_EQ(nodes("leaderworkerset-x-0"), "n0 ");
}

TEST_P(ServedNeighbours, ScaledGangsFollowTheirBaseGang) {
  write(
      "{apiVersion: grove.io/v1alpha1, kind: PodCliqueSet, metadata: {name: x}, spec: {template: "
      "{cliques: [{name: f, spec: {replicas: 3, podSpec: {" +
      kOneTray + "}}}, {name: w, spec: {podSpec: {" + kOneTray +
      "}}}], podCliqueScalingGroups: [{name: g, cliqueNames: [w], replicas: 3}]}}}");
  const auto reasons = [&] {
    return std::vector{gang("podcliqueset-x-0-g-0")->reason, gang("podcliqueset-x-0-g-1")->reason};
  };
  EXPECT_THAT(reasons(), testing::Each(core::Reason::kGated));
  write(node_yaml(3));
  EXPECT_THAT(reasons(), testing::Each(core::Reason::kTopologyFit));
  write(node_yaml(4));
  EXPECT_EQ(nodes("podcliqueset-x-0-g-0"), "n4 ");
  edit("podcliqueset-x-0", R"({"spec":{"active":false}})");
  EXPECT_EQ(
      nodes("podcliqueset-x-0") + nodes("podcliqueset-x-0-g-0") + nodes("podcliqueset-x-0-g-1"),
      "n4 ");
  EXPECT_EQ(gang("podcliqueset-x-0-g-1")->reason, core::Reason::kGated);
}

}  // namespace
}  // namespace tessera::test
