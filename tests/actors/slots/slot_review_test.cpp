// SPDX-License-Identifier: Apache-2.0
// Each step of a pod has a named case.
#include "actors/slots/slot_review.h"

#include "actors/slots/gang_rules.h"
#include "tests/actors/slots/slot_fixture.h"

namespace tessera::core {
namespace {

struct PodSteps : SlotFixture {
  /// Returns the step of the pod that was added last. A review that changes the slots is repeated.
  PodStep last_step() {
    review = review_slots(view);
    if (review.changed) {
      view.slots = review.slots;
      review = review_slots(view);
    }
    EXPECT_FALSE(review.changed);
    return review.steps.back();
  }
  bool is_second_slot_open() const { return review.slots.at(1).wanted != nullptr; }

  SlotReview review;
};

TEST_F(PodSteps, APodThatRunsInItsSlotHasNone) {
  EXPECT_EQ(last_step(), PodStep::kNone);
  EXPECT_EQ(review.seated, std::vector<std::int64_t>{1});
  EXPECT_EQ(review.sound, std::vector<std::int64_t>{2});
}

TEST_F(PodSteps, AHeldPodHasNoneAndItsSlotIsNotSound) {
  add_pod(1, State::kWaiting).held = true;
  EXPECT_EQ(last_step(), PodStep::kNone);
  EXPECT_EQ(review.sound, std::vector<std::int64_t>{1});
}

TEST_F(PodSteps, AWaitingPodIsReleasedToTheSlotOfItsRank) {
  add_pod(1, State::kWaiting);
  EXPECT_EQ(last_step(), PodStep::kRelease);
  EXPECT_EQ(review.slot_of.back(), 1U);
}

TEST_F(PodSteps, APodThatHasSurvivedInTheSlotOfAnotherRankKeepsItsRank) {
  view.takes_turns = false;
  view.pods.clear();
  add_pod(1, State::kReleased, "a");
  add_pod(0, State::kWaiting);
  EXPECT_EQ(last_step(), PodStep::kRelease);
  const Slot& taken = review.slots.at(review.slot_of.back());
  EXPECT_EQ(std::pair(taken.rank, taken.host.str()), std::pair(std::int64_t{0}, std::string("b")));
}

TEST_F(PodSteps, AReleaseWithoutAResponseIsRepeated) {
  add_pod(1, State::kReleasing, "b");
  EXPECT_EQ(last_step(), PodStep::kRelease);
}

TEST_F(PodSteps, AReleaseToABrokenNodeIsFenced) {
  add_pod(1, State::kReleasing, "b");
  node_b().ready = false;
  EXPECT_EQ(last_step(), PodStep::kFence);
}

TEST_F(PodSteps, AReleaseWithoutASlotIsFenced) {
  add_pod(1, State::kReleasing, "b");
  view.slots.pop_back();
  EXPECT_EQ(last_step(), PodStep::kFence);
}

TEST_F(PodSteps, APodWhoseSlotIsShedIsStopped) {
  add_pod(1, State::kReleased, "b");
  view.slots.pop_back();
  view.sheds = true;
  EXPECT_EQ(last_step(), PodStep::kStop);
  EXPECT_EQ(review.steps.front(), PodStep::kNone);
}

TEST_F(PodSteps, APodAwaitsTheRoomOfTerminatingPods) {
  add_pod(1, State::kWaiting);
  room = NodeSpace::kLater;
  EXPECT_EQ(last_step(), PodStep::kAwaitRoom);
  EXPECT_FALSE(is_second_slot_open());
}

TEST_F(PodSteps, APodAwaitsItsPredecessor) {
  add_pod(1, State::kTerminating, "b");
  add_pod(1, State::kWaiting);
  EXPECT_EQ(last_step(), PodStep::kAwaitPredecessor);
}

TEST_F(PodSteps, APodAwaitsAHostIfItsNodeIsFull) {
  add_pod(1, State::kWaiting);
  room = NodeSpace::kNever;
  EXPECT_EQ(last_step(), PodStep::kAwaitHost);
  EXPECT_TRUE(is_second_slot_open());
}

TEST_F(PodSteps, APodAwaitsAHostIfItsNodeIsBroken) {
  add_pod(1, State::kWaiting);
  node_b().ready = false;
  EXPECT_EQ(last_step(), PodStep::kAwaitHost);
  EXPECT_EQ(review.awaited_by_pods, (decltype(review.awaited_by_pods){{0, 1}}));
}

/// The ranks 2 and 3 form a second slice on "c" and "d", whose first node is broken.
struct RestartingSlice : PodSteps {
  RestartingSlice() {
    solver::PodSet& pods = workload.gang.pod_sets[0];
    pods.count = 4;
    pods.topology.layers.push_back({Symbol("rack"), 2});
    for (const char* host : {"c", "d"}) {
      nodes[Symbol(host)] = {Symbol(host), "", {}, {}, true, false, gpus(4), gpus(4)};
      view.slots.push_back({0, std::ssize(view.slots), Symbol(host), charge_for(shape_of(4))});
    }
    nodes.at(Symbol("c")).ready = false;
    view.restarts_slices = true;
  }
};

TEST_F(RestartingSlice, StartsNoPodAndMayMoveAsAWhole) {
  add_pod(3, State::kWaiting);
  EXPECT_EQ(last_step(), PodStep::kAwaitSlice);
  EXPECT_EQ(review.stopped, (decltype(review.stopped){{0, 3}}));
  add_pod(1, State::kWaiting);
  EXPECT_EQ(last_step(), PodStep::kRelease);
}

TEST_F(RestartingSlice, StaysWhileAnOldPodTerminates) {
  add_pod(3, State::kTerminating, "d");
  last_step();
  EXPECT_TRUE(review.stopped.empty());
}

TEST_F(RestartingSlice, StaysWhileOneOfItsPodsRuns) {
  add_pod(3, State::kReleased, "d");
  last_step();
  EXPECT_TRUE(review.stopped.empty());
}

TEST_F(PodSteps, TheFirstPodThatReturnsOpensTheSlotsThatTheOthersWillRefuse) {
  PodShape selective = shape_of(4);
  selective.filter.node_selector.emplace_back(topology::AskedText("health"),
                                              topology::AskedText("ok"));
  nodes.at(Symbol("a")).labels = topology::Labels({std::pair(Symbol("health"), Symbol("ok"))});
  view.pods.clear();
  add_pod(0, State::kWaiting).shape = std::make_shared<PodShape>(selective);
  last_step();
  EXPECT_FALSE(is_second_slot_open());
  view.same_selectors = {true};
  last_step();
  EXPECT_TRUE(is_second_slot_open());
}

TEST_F(PodSteps, AFurtherRankAwaitsASlot) {
  workload.gang.pod_sets[0].count = 3;
  add_pod(2, State::kWaiting);
  EXPECT_EQ(last_step(), PodStep::kAwaitSlot);
}

TEST_F(PodSteps, ARestoredOpenSlotExpectsAPodLikeItsTemplate) {
  view.pods.clear();
  nodes.at(Symbol("a")).taints = {test::taint("nvidia.com/gpu", "present")};
  node_b().taints = {test::taint("nvidia.com/gpu", "present"), test::taint("xid", "79")};
  view.slots[1].wanted = with_unknown_filter(shape_of(4));
  const Slot slot = review_slots(view).slots.at(1);
  EXPECT_EQ(why_open(view, slot), OpenCause::kBrokenNode);
  node_b().taints.pop_back();
  EXPECT_EQ(why_open(view, slot), OpenCause::kNoRoom);
}

}  // namespace
}  // namespace tessera::core
