// SPDX-License-Identifier: Apache-2.0
// Overlay: the books with some gangs taken off, and whether a preemptor then fits. Start here: the
// rules (rules.h) say who may be taken off, and search.h chooses among them.
//
// It is a Trial on the books of the planner. Taking a gang off costs what that gang holds.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "actors/cache/holders.h"
#include "actors/cache/rack_room.h"
#include "actors/cache/trial.h"
#include "model/promise.h"

namespace tessera::core {

using PodSetDecisions = std::vector<PodSetDecision>;

/// Pods of one pod set for which a preemptor needs nodes.
struct WantedPods {
  std::size_t pod_set = 0;
  std::int64_t pods = 0;
  const solver::FlavorView* view = nullptr;
  std::optional<topology::DomainId> within = {};  // The gang's running pods tie them to it.
};

/// What a preemptor needs.
struct Demand {
  const Workload* workload = nullptr;
  QuotaNode queue{};
  QuotaUse use = {};
  std::vector<QuotaColumn> contested = {};
  /// Places it on the books as they are. It adds the steps of the solver to its argument. Empty:
  /// only quota counts.
  std::function<std::optional<PodSetDecisions>(std::int64_t& steps)> place = {};
  /// Its largest pod set that needs nodes, and where. Null: it has none.
  const solver::FlavorView* view = nullptr;
  std::size_t pod_set = 0;
  std::int64_t pods = 0;
  std::optional<RoomNeed> need = {};  // It is set only if `place` has one choice of flavors.
  std::int64_t least_gpus = 0;        // Every placement has at least so many on nodes.
  std::set<topology::DomainId> domains = {};  // If there are any, only their room can help.
  /// Demands with the same shape get the same answer from `place`. It is empty if that also depends
  /// on the queue.
  std::string shape = {};
  std::vector<WantedPods> wanted = {};
  std::int64_t gpus = 0;  // The search by racks evicts no gang that has more.
};

struct Candidate {
  /// A gang that has grown in this instant is two candidates, since its new pods have not started.
  enum class Part : std::uint8_t { kWhole, kGrowth, kOlderPods };

  const Holder* holder = nullptr;
  const Held* held = nullptr;
  bool evicting = false;
  std::uint8_t list = 0;  // its rules tell their kinds of candidates apart by it
  PreemptionReason reason = PreemptionReason::kInClusterQueue;  // of the last time it was allowed
  bool off = false;
  const Admission* shed = nullptr;  // it loses only these pods, which `held` stands for
  bool is_deferred = false;         // Budgets::defers() is true of it.
  // These refine the order. With Kueue's victims, they are equal for all candidates.
  bool is_new_borrower = false;  // Another queue has admitted it, and it has not started.
  bool is_oversized = false;     // It is far larger than what a reclaim needs from its queue.
  bool is_base = false;
  std::int64_t time_at_risk = 0;
  std::int64_t gpus = 0;  // These are of the pods that it loses.
  Part part = Part::kWhole;

  /// Returns true if it ends anyway, or has not started. Nothing is lost with it.
  bool leaves_first() const { return evicting || is_new_borrower; }
  /// A candidate of a higher rank is evicted only if those of lower ranks are not enough.
  auto rank() const {
    return std::tuple(!evicting, is_deferred, !is_new_borrower, list, holder->priority,
                      is_oversized, is_base);
  }
};
using Candidates = std::vector<Candidate*>;

/// Returns the GPUs of the pods that have nodes.
std::int64_t gpus_on_nodes(const Held& held);

class Overlay {
 public:
  /// Both outlive this.
  Overlay(ClusterUsage& books, const Demand& demand);
  Overlay(const Overlay&) = delete;
  Overlay& operator=(const Overlay&) = delete;
  ~Overlay() = default;

  const Demand& demand() const { return demand_; }
  ClusterUsage& books() { return books_; }
  Ledger& ledger() { return books_.scratch_ledger(); }

  /// How many pods the gang can lose and still run.
  std::int64_t surplus(const Holder& holder) const;
  /// Makes a candidate that is on the books stand for that many of these pods, or a few more.
  void take_only(Candidate& candidate, std::int64_t pods);

  struct Split {
    Holder growth, older_pods;
    Held of_growth, of_older_pods;
  };
  /// Divides a gang that has got `growth` at the time `now`. The result lives as long as this.
  const Split& split(const Holder& holder, const Admission& growth, std::int64_t now);

  /// The candidate outlives this.
  void take_off(Candidate& candidate);
  void restore(Candidate& candidate);
  /// Restores the candidate if the preemptor still fits then.
  void restore_if_spare(Candidate& candidate, bool borrows);
  void restore_all();
  /// Those that are off, in the order in which they were first taken off.
  Candidates taken() const;
  /// Changes only the ledger: 1 books the candidate's quota, and -1 gives it back.
  void move_quota(const Candidate& candidate, int sign);

  /// `borrows`: it may exceed the nominal quota of its queue.
  bool has_quota(bool borrows) const;
  bool has_room();
  bool fits(bool borrows) {
    ++tests_;
    return has_quota(borrows) && has_room();
  }
  /// Places the preemptor on the books as they are.
  std::optional<PodSetDecisions> place() { return demand_.place(steps_); }
  std::int64_t tests() const { return tests_; }
  /// The steps that the solver has taken for them.
  std::int64_t steps() const { return steps_; }
  /// Returns true if the solver finds a placement whenever there is one.
  bool is_monotone() const { return keeps_placements_; }

 private:
  ClusterUsage& books_;
  const Demand& demand_;
  std::deque<std::pair<Admission, Held>> parts_;
  std::deque<Split> splits_;
  Trial trial_;
  Candidates touched_;
  std::int64_t tests_ = 0, steps_ = 0;
  // A placement stays possible until a gang returns to one of its cells.
  bool keeps_placements_ = false;
  std::optional<std::vector<topology::CellId>> placed_on_;  // ascending
  Candidates returned_;
};

}  // namespace tessera::core
