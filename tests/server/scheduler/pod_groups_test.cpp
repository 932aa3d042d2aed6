// SPDX-License-Identifier: Apache-2.0
// PodGroups of KAI whose pods come and go one by one.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/api/holdings.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

struct ServedPodGroups : testing::Test, Served {
  ServedPodGroups() {
    write(kai_queue_yaml(99) + queue_yamls(99)[0] + queue_yamls(99)[1]);
    write(node_yaml(0) + node_yaml(1) + node_yaml(2));
  }
  /// The node of each pod, as `/pods` tells it.
  std::string pods() const { return api::pods_text(*gang("podgroup-g")).value(); }
};

TEST_F(ServedPodGroups, AFactThatRaisesTheMinimumPlacesTheNewPodsTogether) {
  write(pod_group_yaml("g", 2) + member_yaml("g", 0) + member_yaml("g", 1));
  write(member_yaml("g", 0, "n0") + member_yaml("g", 1, "n1"));
  write(member_yaml("g", 2) + member_yaml("g", 3));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 n2 ");
  EXPECT_EQ(write(pod_group_yaml("g", 4)), 422);
  EXPECT_EQ(write(pod_group_yaml("g", 4), {.facts = true}), 200);
  EXPECT_EQ(nodes("podgroup-g"), "");  // the two that run keep their nodes, and one node is free
  write(node_yaml(3));
  EXPECT_EQ(nodes("podgroup-g"), "n2 n3 ");
}

TEST_F(ServedPodGroups, OneWithoutPodsWaitsForItsFirstAlsoInADump) {
  write(pod_group_yaml("g", 1));
  Served copy;
  EXPECT_EQ(copy.write(api::Item{nullptr, gang("podgroup-g")}.text(), {.facts = true}), 200);
  EXPECT_EQ(copy.gang("podgroup-g")->reason, core::Reason::kGated);
  write(member_yaml("g", 0));
  EXPECT_EQ(nodes("podgroup-g"), "n0 ");
}

TEST_F(ServedPodGroups, WaitingPodsGetTheirDefaultsAlsoBesideTheirWorkload) {
  write(
      "{apiVersion: v1, kind: LimitRange, metadata: {name: l}, spec: {limits: [{type: Container, "
      "defaultRequest: {cpu: 2}}]}}");
  write(pod_group_yaml("g", 2) + member_yaml("g", 0));
  Served copy;
  copy.write(dump(), {.facts = true});
  EXPECT_EQ(
      copy.gang("podgroup-g")->workload->gang.pod_sets[0].request.get(topology::Symbol("cpu")),
      2000);
}

TEST_F(ServedPodGroups, AnAdmissionOnAnUnknownNodeNeverGrowsBeyondItsPods) {
  remove(node_yaml(2));
  write(pod_group_yaml("g", 2) + member_yaml("g", 0) + member_yaml("g", 1) + member_yaml("g", 2));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 ");
  Served copy;
  copy.write(kai_queue_yaml(99) + queue_yamls(99)[0] + queue_yamls(99)[1]);
  copy.write(node_yaml(1) + node_yaml(2) + node_yaml(3));
  copy.write(api::Item{nullptr, gang("podgroup-g")}.text(), {.facts = true});
  EXPECT_LE(copy.gang("podgroup-g")->admission->pod_sets[0].count, 3);
}

TEST_F(ServedPodGroups, AFactThatIsBeingEvictedKeepsItsNodesAndDoesNotGrow) {
  remove(node_yaml(2));
  write(pod_group_yaml("g", 2) + member_yaml("g", 0) + member_yaml("g", 1) + member_yaml("g", 2));
  write(member_yaml("g", 0, "n0"));
  remove(node_yaml(1));
  ASSERT_TRUE(gang("podgroup-g")->evicting);
  Served copy;
  copy.write(dump(), {.facts = true});
  copy.write(node_yaml(1) + node_yaml(2));
  EXPECT_EQ(copy.nodes("podgroup-g"), "n0 n1 ");
  copy.restart();
  EXPECT_EQ(copy.nodes("podgroup-g"), "n0 n1 ");
}

TEST_F(ServedPodGroups, ATreeWithoutPodSetsIsNeverAdmitted) {
  EXPECT_EQ(
      write("{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: w, labels: "
            "{kai.scheduler/queue: k}, annotations: {tessera.dev/groups: '{}'}}, spec: {}}",
            {.facts = true}),
      200);
  EXPECT_TRUE(gang("w")->waits());
}

TEST_F(ServedPodGroups, APodThatComesBackAfterARestartGetsItsRack) {
  write(pod_group_yaml("g", 3) + member_yaml("g", 0) + member_yaml("g", 1) + member_yaml("g", 2));
  write(member_yaml("g", 0, "n0") + member_yaml("g", 1, "n1") + member_yaml("g", 2, "n2"));
  write(node_yaml(4));  // of another rack
  const std::string before = pods();
  take_snapshot();
  restart();
  remove(member_yaml("g", 1));
  write(member_yaml("g", 1));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 n2 ");
  EXPECT_EQ(pods(), before);
}

}  // namespace
}  // namespace tessera::test
