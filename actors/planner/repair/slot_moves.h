// SPDX-License-Identifier: Apache-2.0
// SlotMoves: one search for hosts of open slots (docs/internals/slots.md).
//
// The searches place equal pods in each pod set. So slots that want different shapes move in
// successive rounds, and round N takes the Nth wanted shape of each pod set.
#pragma once

#include "actors/flavors/flavors.h"
#include "actors/planner/evaluation/allowed_domains.h"
#include "actors/planner/evaluation/refit.h"
#include "model/replacement.h"
#include "model/slots.h"

namespace tessera::core {

using SlotFilter = std::function<bool(const Slot&)>;

class SlotMoves {
 public:
  /// The admission has an assignment for each pod set of the workload, in the same order. Only the
  /// `chosen` slots move.
  SlotMoves(const Workload& workload, const Admission& held, std::size_t round, SlotFilter chosen);

  bool empty() const { return counts_ == std::vector<std::int64_t>(counts_.size()); }
  /// Its pod sets have the shapes of this round.
  const Workload& workload() const { return workload_; }
  void confine(const Confinement& limits) { core::confine(limits, workload_); }
  void avoid_suspect_nodes() { core::avoid_suspect_nodes(workload_); }

  /// Returns why the queue cannot pay for slots that want more than they were charged.
  /// A pod set whose ranks had all finished has no flavor, and gets the first that is not `tried`.
  std::optional<FlavorRejection> charge(const PlanContext& context, const PlanQueue& queue,
                                        const PassedOver& tried);
  /// After charge(), this has the flavors that it has chosen.
  const Admission& held() const { return held_; }
  /// Returns the topology flavor that charge() has chosen for such a pod set.
  std::optional<FlavorId> new_flavor(std::size_t pod_set) const { return new_flavors_.at(pod_set); }
  bool has_new_flavor() const {
    return std::any_of(new_flavors_.begin(), new_flavors_.end(),
                       [](auto each) { return each.has_value(); });
  }
  void open_ranks(Refit& refit);
  void take(const Refit& refit, solver::Placement placement, Replacement& out);

 private:
  bool moves(const Slot& slot) const {
    return slot.wanted && same_shape(slot.wanted, shapes_[slot.pod_set]) && chosen_(slot);
  }
  bool runs_again(std::size_t pod_set) const;
  solver::Ranks ranks_of(const Refit& refit, std::span<Slot> slots);

  Workload workload_;
  Admission held_;
  std::vector<Slot> slots_;
  SlotFilter chosen_;
  // These are by pod set.
  std::vector<ShapePtr> shapes_;
  std::vector<std::int64_t> counts_;
  std::vector<std::optional<FlavorId>> new_flavors_;
  std::vector<std::vector<Slot*>> opened_;  // Null stands for a rank that only completes a slice.
};

}  // namespace tessera::core
