// SPDX-License-Identifier: Apache-2.0
// RoomSearch: finds free room or victims for one waiting gang of a sequential plan. It decides and
// books nothing.
#pragma once

#include "actors/planner/evaluation/allowed_domains.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/preemptor.h"
#include "actors/planner/repair/repair_plan.h"

namespace tessera::core {

/// A gang that has its turn.
struct Applicant {
  std::size_t window = 0, at = 0;
  const WindowItem& item;
  const Workload& workload;  // It has the levels of AsPlanned, but no limits of its siblings.
  const AllowedDomains& allowed;
};

/// It is false if only a preference keeps the gang out. A gang evicts nobody for that.
bool lacks_room_or_quota(const Attempt& attempt);

class RoomSearch {
 public:
  /// `backfill` may be null. All outlive this.
  RoomSearch(const PlanContext& context, Backfill* backfill, Preemptor& preemptor)
      : context_(context), backfill_(backfill), preemptor_(preemptor) {}

  bool may_displace(const WindowItem& item, const PlanQueue& queue) const;
  bool may_evict(const WindowItem& item, const PlanQueue& queue) const;

  Attempt place_now(const Applicant& gang, const PlanQueue& queue) const;
  Attempt place(const Applicant& gang, const PlanQueue& queue,
                std::optional<YieldedNodes>& yielded);
  std::optional<PlanQueue> nodes_for_repair(const Applicant& gang, const PlanQueue& queue);
  std::optional<Preemption> victims_by_any_right(const Applicant& gang, const PlanQueue& queue,
                                                 std::set<GangId> only_among = {});
  /// Searches only among the gangs that were admitted just now, which costs far less.
  std::optional<Preemption> victims_among_new_admissions(const Applicant& gang,
                                                         const PlanQueue& queue);

 private:
  std::optional<Preemption> find_victims(const WindowItem& item, const Workload& workload,
                                         const PlanQueue& queue);

  const PlanContext& context_;
  Backfill* backfill_;
  Preemptor& preemptor_;
};

}  // namespace tessera::core
