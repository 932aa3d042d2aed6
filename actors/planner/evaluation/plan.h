// SPDX-License-Identifier: Apache-2.0
// Plan: what the planner decided in one cycle, and the builder that both orders of planning
// (SequentialPlan, Rounds) use to fill it.
//
// A placed workload is booked on the current world as soon as it is in the plan. If the coordinator
// cuts the plan short, it retracts the rest (PlannerState::retract()). Values; one owner at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "actors/planner/evaluation/plan_context.h"
#include "actors/queues/window.h"
#include "model/cycle_record.h"

namespace tessera::core {

struct QueueOutcomes {
  std::uint32_t queue = 0;
  std::vector<TurnOutcome> outcomes;  // one for every item of its window
  bool promised = false;              // as of Window
};

struct Plan {
  CycleNumber cycle = 0;
  std::vector<Replacement> replacements;  // booked before the rest, and never retracted
  std::vector<Decision> placed;           // by item; of a growth only what is added
  std::vector<Admitted> admitted;         // the same by names
  std::vector<RefusedWorkload> refused;   // evaluated or unplanned; in plan order
  std::vector<QueueOutcomes> queues;      // by queue
  std::uint64_t solves = 0;
  std::int64_t retry_at =
      INT64_MAX;  // from then on a refused gang may be allowed to evict, or to backfill
  // With backfill.
  bool reservations_changed = false;
  /// A gang has lost its reservation without getting room. These queues may preempt on its hosts.
  std::vector<std::uint32_t> unreserved_for = {};
  std::optional<std::vector<ReservedStart>> starts = {};      // as of CycleRecord
  std::vector<std::pair<std::uint32_t, GangId>> lapsed = {};  // by queue, as of QueueStep
  std::vector<RefusedWorkload> not_grown = {};                // CycleRecord describes these.
  std::optional<std::set<GangId>> holders = {};  // These gangs are Waiting::is_holder from now on.
  bool has_unreached_blocked = false;  // The plan ended before a Blocked gang could reserve.
  std::optional<UseRecord> use = {};
  std::vector<GangId> overdue = {};  // CycleRecord describes these.

  /// Returns true if it admits a gang, or promises room to one.
  bool moves_gangs() const;
};

class PlanBuilder {
 public:
  /// Both outlive the builder.
  PlanBuilder(const PlanContext& context, const std::vector<Window>& windows);

  /// Books the workload and gives it its turn. `window`, `item`: positions.
  void admit(std::size_t window, std::size_t item, std::vector<PodSetDecision> pod_sets, int round,
             std::int64_t nanoseconds);
  /// Books what the workload, which is placed, gets besides, and gives it its turn. `item` may have
  /// been placed by this plan.
  void grow(std::size_t window, std::size_t item, std::vector<PodSetDecision> added,
            std::int64_t nanoseconds);
  /// The workload, which is placed, cannot grow now.
  /// `reserved`: it could on hosts that are reserved.
  void refuse_growth(std::size_t window, std::size_t item, bool reserved,
                     std::shared_ptr<const Patience> patience, bool is_provisional);
  void explain_growth(std::size_t window, std::size_t item, RefusedWorkload why);
  /// What the workload holds, if it is placed, holds its minimum only, and may grow; null: not so.
  const Admission* held_by(const WindowItem& item) const;
  /// An evaluation refused the workload.
  void refuse(std::size_t window, std::size_t item, RefusedWorkload refused, TurnOutcome outcome);
  /// Room is held for the workload, which leaves its queue.
  void promise(std::size_t window, std::size_t item, RefusedWorkload refused);
  /// The workload had its turn without an evaluation.
  void turn(std::size_t window, std::size_t item, TurnOutcome outcome);
  /// The workload is refused without evaluation: something other than room and quota stands in the
  /// way.
  void refuse_unplanned(std::size_t window, std::size_t item, const Directory::Entry& entry,
                        const std::optional<RoundOutcome>& round);

  std::size_t placed() const { return plan_.placed.size(); }
  std::set<GangId> placed_gangs() const;
  /// Returns true if it has admissions that a preemptor of the next plan could withdraw.
  bool can_withdraw() const { return context_->options->profile.hold && placed() > 0; }
  /// Returns true if a gang of this queue may evict the victims only in the next plan, which knows
  /// the admissions of this one as new. One of them is a victim, or may be a borrower that must
  /// give way first.
  bool must_end_before(const PlanQueue& queue, const std::vector<Victim>& victims) const;
  bool is_full() const { return placed() >= context_->most_placed; }
  Plan finish(CycleNumber cycle, std::int64_t retry_at);

 private:
  TurnOutcome& outcome(std::size_t window, std::size_t item) {
    return plan_.queues[window].outcomes[item];
  }

  void add(std::size_t window, std::size_t item, Decision decision, bool grows);
  RefusedWorkload of_item(std::size_t window, std::size_t item, RefusedWorkload refused) const;

  const PlanContext* context_;
  const std::vector<Window>* windows_;
  Plan plan_;
};

/// What pod sets together take of each (flavor, resource), and whether a queue has that quota now.
QuotaUse quota_use_of(const std::vector<PodSetDecision>& pod_sets, const Ledger& ledger,
                      QuotaNode queue);
bool has_quota(const PlanContext& context, const PlanQueue& queue,
               const std::vector<PodSetDecision>& pod_sets);

/// In rounds, a gang tree gets all that fits at once.
inline bool may_grow(const Workload& workload, config::Rounds order) {
  return workload.elastic || (workload.gang.is_tree() && order == config::Rounds::kSequential);
}

/// What could help a workload that is placed and could not grow.
Hope hope_of_growth(const PlanContext& context);
/// What could help a workload that an evaluation refused.
Hope hope_of(const Workload& workload, const PlanQueue& queue, const Attempt& attempt,
             const PlanContext& context);
bool lacks_unused_quota(const Attempt& attempt);

}  // namespace tessera::core
