// SPDX-License-Identifier: Apache-2.0
// Why a slot is open.
#include "actors/slots/gang_rules.h"

#include "tests/actors/slots/slot_fixture.h"

namespace tessera::core {
namespace {

struct OpenSlot : SlotFixture {
  const Slot& slot() {
    view.slots[1].wanted = std::make_shared<PodShape>(wanted);
    return view.slots[1];
  }
  OpenCause cause() { return why_open(view, slot()); }
  void select_other_nodes() {
    wanted.filter.node_selector.emplace_back(topology::AskedText("pool"), topology::AskedText("x"));
  }
  /// Returns whether a node is lost, and whether it is lost for good.
  std::pair<bool, bool> losses() {
    slot();
    GangCondition condition;
    note_lost_nodes(view, view.slots, condition);
    return {condition.lost_node, condition.lost_for_good};
  }

  PodShape wanted = shape_of(4);
};

TEST_F(OpenSlot, OnAHealthyNodeLacksRoom) {
  EXPECT_EQ(cause(), OpenCause::kNoRoom);
  EXPECT_EQ(losses(), std::pair(false, false));
}

TEST_F(OpenSlot, AToleratedTaintIsNoFailure) {
  node_b().taints = {test::taint("nvidia.com/gpu", "present")};
  wanted.filter.tolerations = {test::tolerates("nvidia.com/gpu")};
  select_other_nodes();
  EXPECT_EQ(cause(), OpenCause::kChangedPod);
  EXPECT_EQ(losses(), std::pair(false, false));
}

TEST_F(OpenSlot, AnotherTaintBreaksTheNodeUnlessTheFlavorToleratesIt) {
  node_b().taints = {test::taint("xid", "79")};
  EXPECT_EQ(cause(), OpenCause::kBrokenNode);
  view.flavors[0].tolerations = {test::tolerates("xid")};
  EXPECT_EQ(cause(), OpenCause::kNoRoom);
}

TEST_F(OpenSlot, APodThatLacksAPermanentTolerationOfItsTemplateHasChanged) {
  node_b().taints = {test::taint("pool", "gpu")};
  auto& tolerations = workload.gang.pod_sets[0].filter.tolerations = {test::tolerates("pool")};
  EXPECT_EQ(cause(), OpenCause::kChangedPod);
  tolerations[0].seconds = 300;
  EXPECT_EQ(cause(), OpenCause::kBrokenNode);
}

TEST_F(OpenSlot, AnUnreadyNodeIsBroken) {
  node_b().ready = false;
  EXPECT_EQ(cause(), OpenCause::kBrokenNode);
  EXPECT_EQ(losses(), std::pair(true, false));
}

TEST_F(OpenSlot, ANodeThatHasLostAGpuIsDegraded) {
  node_b().allocatable = gpus(3);
  EXPECT_EQ(cause(), OpenCause::kDegradedNode);
  EXPECT_EQ(losses(), std::pair(true, false));
  node_b().capacity = gpus(3);
  EXPECT_EQ(cause(), OpenCause::kDegradedNode);
}

TEST_F(OpenSlot, ANodeThatRejectsPodsIsDegraded) {
  view.rejecting_hosts = {Symbol("b")};
  EXPECT_EQ(cause(), OpenCause::kDegradedNode);
  view.rejecting_hosts.clear();
  facts.suspect_nodes = {"b"};
  avoid_nodes(facts.suspect_nodes, wanted.filter);
  EXPECT_EQ(cause(), OpenCause::kDegradedNode);
  EXPECT_FALSE(has_changed_pod(view, slot()));
}

TEST_F(OpenSlot, ACordonedDrainedOrDeletedNodeIsGone) {
  node_b().unschedulable = true;
  EXPECT_EQ(cause(), OpenCause::kGoneNode);
  node_b().unschedulable = false;
  node_b().taints = {test::taint("tessera.dev/drain", "30")};
  EXPECT_EQ(cause(), OpenCause::kGoneNode);
  nodes.erase(Symbol("b"));
  EXPECT_EQ(cause(), OpenCause::kGoneNode);
  EXPECT_EQ(losses(), std::pair(true, true));
}

TEST_F(OpenSlot, ALargerPodHasChangedOnAnyNode) {
  wanted = shape_of(5);
  EXPECT_EQ(cause(), OpenCause::kChangedPod);
  node_b().ready = false;
  EXPECT_EQ(cause(), OpenCause::kBrokenNode);
  EXPECT_TRUE(has_changed_pod(view, slot()));
  EXPECT_FALSE(has_changed_pod(view, view.slots[0]));
}

TEST_F(OpenSlot, ANodeThatThePodsSelectedBeforeHasLostALabel) {
  select_other_nodes();
  view.same_selectors = {true};
  EXPECT_EQ(cause(), OpenCause::kDegradedNode);
  EXPECT_FALSE(has_changed_pod(view, slot()));
  view.same_selectors = {false};
  EXPECT_EQ(cause(), OpenCause::kChangedPod);
}

TEST_F(OpenSlot, ANodeThatHasLeftItsFlavorIsDegraded) {
  view.flavors[0].node_selector.emplace_back(topology::AskedText("pool"), topology::AskedText("x"));
  EXPECT_EQ(cause(), OpenCause::kDegradedNode);
}

TEST_F(OpenSlot, ARankThatRunsAgainHasNotLostTheNodeOfItsNeighbor) {
  view.slots[1].charged = charge_for({});
  node_b().taints = {test::taint("nvidia.com/gpu", "present")};
  EXPECT_EQ(cause(), OpenCause::kNoRoom);
}

TEST_F(OpenSlot, ARankThatRunsAgainHasNotChanged) {
  view.slots[1].charged = charge_for({});
  select_other_nodes();
  EXPECT_EQ(cause(), OpenCause::kNoRoom);
}

}  // namespace
}  // namespace tessera::core
