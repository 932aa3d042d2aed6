// SPDX-License-Identifier: Apache-2.0
// SlotTracker: shows the pods of one gang to review_slots(). It leaves out those that run and are
// ready until they change, so that one pod's event costs the same in a gang of any size.
//
// Only pods show their tolerations, so a running gang's pod set without pods is expected to
// tolerate its nodes' taints, except those of node conditions and drains.
#pragma once

#include <unordered_set>

#include "actors/slots/deadlines.h"
#include "actors/slots/slot_review.h"
#include "server/kubernetes/acting/gang_facts.h"
#include "server/kubernetes/acting/pod_room.h"

namespace tessera::kubernetes {

class SlotTracker {
 public:
  explicit SlotTracker(const Mirror& mirror) : mirror_(mirror) {}

  void note_pod(const std::string& name);
  /// The next review looks at all pods.
  void reset() { is_partial_ = false; }
  /// Until forget_rejections(), each review opens the unused slots on that host.
  void note_rejection(topology::Symbol host) { view_.rejecting_hosts.push_back(host); }
  void forget_rejections() { view_.rejecting_hosts.clear(); }
  bool has_host(topology::Symbol host) const { return hosts_.contains(host); }

  /// The results are valid until the mirror changes. Returns true if it has looked at all pods.
  bool review(const core::WorkloadState& gang, const core::Admission& held, bool began,
              const core::GangProgress& progress, std::vector<std::string> avoided_nodes);
  /// Updates the selectors of the pod sets whose slots all have a released pod.
  void note_selectors(core::GangProgress& progress) const;
  /// Reviews all pods, and returns the slots of `held` together with those that they adopt.
  const std::vector<core::Slot>& with_adopted(const core::WorkloadState& gang,
                                              const core::Admission& held);

  const core::GangFacts& facts() const { return facts_; }
  const core::GangView& view() const { return view_; }
  const core::SlotReview& result() const { return result_; }
  /// These correspond to the pods of the view.
  const std::vector<Pod*>& pods() const { return pods_; }
  /// These are overdue, or their rank is out of range, so they can have no slot.
  const std::vector<Pod*>& outsiders() const { return outsiders_; }
  /// Returns the nodes of waiting pods on which the room of pods of other schedulers is needed.
  const std::map<std::string, PodRoom>& occupied() const { return occupied_; }
  /// Returns the number of pods that the view leaves out.
  std::int64_t steady() const { return steady_in_view_; }

 private:
  void start_over(const core::WorkloadState& gang, const core::Admission& held);
  void look(const core::WorkloadState& gang, const core::GangProgress& progress);
  void compare_selectors(const core::WorkloadState& gang, const core::GangProgress& progress);
  void observe(Pod& pod);
  void set_steady_aside();

  const Mirror& mirror_;
  std::optional<PodPlaces> places_;
  core::GangFacts facts_;
  std::unordered_set<topology::Symbol> hosts_;
  bool is_partial_ = false;
  std::unordered_map<std::string, core::Slot> steady_;  // by the name of the pod
  std::vector<std::int64_t> steady_counts_;
  std::set<std::string> other_pods_;
  std::vector<core::Slot> other_slots_;

  core::GangView view_;
  core::SlotReview result_;
  std::vector<Pod*> pods_, outsiders_;
  std::map<std::string, PodRoom> occupied_;
  std::int64_t steady_in_view_ = 0;
};

/// Returns one slot for each released pod whose node has one. A pod gets the slot of its own rank
/// if that is on its node.
std::vector<core::Slot> slots_used_by(const std::vector<const Pod*>& pods,
                                      const std::vector<core::Slot>& slots, const PodPlaces& places,
                                      const NodeRoom& nodes);

/// Returns the pods whose release must not arrive.
std::vector<const Pod*> pods_to_fence(const SlotTracker& slots);

}  // namespace tessera::kubernetes
