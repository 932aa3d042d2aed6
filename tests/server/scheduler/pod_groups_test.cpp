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

TEST_F(ServedPodGroups, AHigherMinimumKeepsTheNodesOfTheGang) {
  write(pod_group_yaml("g", 2) + member_yaml("g", 0) + member_yaml("g", 1));
  write(member_yaml("g", 0, "n0") + member_yaml("g", 1, "n1"));
  write(member_yaml("g", 2) + member_yaml("g", 3));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 n2 ");
  EXPECT_EQ(write(pod_group_yaml("g", 4)), 200);
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 n2 ");
  write(node_yaml(3));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n1 n2 n3 ");
}

TEST_F(ServedPodGroups, ADeletedPodGivesItsNodeBackUnlessTheMinimumNeedsIt) {
  write(pod_group_yaml("g", 2) + member_yaml("g", 0) + member_yaml("g", 1) + member_yaml("g", 2));
  write(member_yaml("g", 0, "n0") + member_yaml("g", 1, "n1") + member_yaml("g", 2, "n2"));
  remove(member_yaml("g", 1));
  EXPECT_EQ(nodes("podgroup-g"), "n0 n2 ");
  EXPECT_THAT(pods(), testing::Not(testing::HasSubstr("g-1")));
  remove(member_yaml("g", 0));
  restart();
  EXPECT_EQ(nodes("podgroup-g"), "n0 n2 ");
}

/// Each letter is a subgroup of two pods in one rack.
std::string replicas_yaml(const std::string& names) {
  std::string text =
      "---\n{apiVersion: scheduling.run.ai/v2alpha2, kind: PodGroup, metadata: {name: g}, spec: "
      "{queue: k, minSubGroup: 1, subGroups: [";
  for (const char name : names)
    text += std::string("{name: ") + name +
            ", minMember: 2, topologyConstraint: {requiredTopologyLevel: nvidia.com/gpu.clique}},";
  return text + "]}}\n";
}

std::string replica_pod_yaml(const std::string& replica, int i, const std::string& node = "") {
  std::string text = member_yaml("g", i, node);
  return text.insert(text.find("annotations"),
                     "labels: {kai.scheduler/subgroup-name: " + replica + "}, ");
}

TEST_F(ServedPodGroups, SubgroupsAreAddedExchangedAndRemovedAlsoAcrossARestart) {
  const auto all_nodes = [this] {
    std::string text;
    const auto held = gang("podgroup-g")->admission;
    for (std::size_t p = 0; held && p < held->pod_sets.size(); ++p) {
      for (const auto domain : held->pod_sets[p].domains) text += domain.values.back().str() + " ";
    }
    return text;
  };
  write(replicas_yaml("b") + replica_pod_yaml("b", 0) + replica_pod_yaml("b", 1));
  write(replica_pod_yaml("b", 0, "n0") + replica_pod_yaml("b", 1, "n1"));
  EXPECT_EQ(write(replicas_yaml("ab")), 200);
  write(replica_pod_yaml("a", 2) + replica_pod_yaml("a", 3) + node_yaml(4));
  EXPECT_EQ(all_nodes(), "n0 n1 ");
  write(node_yaml(5));
  EXPECT_EQ(all_nodes(), "n4 n5 n0 n1 ");
  restart();
  write(replicas_yaml("ac") + replica_pod_yaml("c", 4) + replica_pod_yaml("c", 5));
  EXPECT_EQ(all_nodes(), "n4 n5 ");  // The pods of b still use their nodes.
  remove(replica_pod_yaml("b", 0) + replica_pod_yaml("b", 1));
  EXPECT_EQ(all_nodes(), "n4 n5 n0 n1 ");
  write(replicas_yaml("d"));
  EXPECT_EQ(all_nodes(), "");
  EXPECT_EQ(Served().write(dump(), {.facts = true}), 200);
  restart();
  write(replica_pod_yaml("d", 6) + replica_pod_yaml("d", 7));
  EXPECT_EQ(all_nodes(), "n4 n5 ");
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
