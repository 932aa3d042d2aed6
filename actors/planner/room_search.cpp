// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/room_search.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/locality.h"
#include "actors/planner/evaluation/sibling_placing.h"
#include "actors/planner/policies/nomination.h"
#include "actors/planner/policies/patience.h"
#include "actors/queues/admission_checks.h"

namespace tessera::core {

bool lacks_room_or_quota(const Attempt& attempt) {
  return !attempt.placed && std::ranges::none_of(attempt.rejections, is_scattering);
}

bool RoomSearch::may_displace(const WindowItem& item, const PlanQueue& queue) const {
  return item.recovers && preemptor_.may_displace(*item.workload, queue);
}

bool RoomSearch::may_evict(const WindowItem& item, const PlanQueue& queue) const {
  return preemptor_.may_preempt(queue) || may_displace(item, queue);
}

Attempt RoomSearch::place_now(const Applicant& gang, const PlanQueue& queue) const {
  return place_waiting_gang(context_, gang.item.insists, gang.workload, queue, gang.allowed);
}

/// Before a gang preempts, it may take the free nodes that open slots of a lower priority hold.
Attempt RoomSearch::place(const Applicant& gang, const PlanQueue& queue,
                          std::optional<YieldedNodes>& yielded) {
  Attempt attempt = place_now(gang, queue);
  if (lacks_room_or_quota(attempt) && may_evict(gang.item, queue) &&
      !preemptor_.is_forbidden(gang.workload)) {
    yielded.emplace(context_, gang.workload.priority);
    if (!yielded->empty()) attempt = place_now(gang, queue);
  }
  return attempt;
}

/// A gang in repair orders nodes only if it can get no existing ones, even once its pods exist.
/// Returns the queue that it uses instead of its own.
std::optional<PlanQueue> RoomSearch::nodes_for_repair(const Applicant& gang,
                                                      const PlanQueue& queue) {
  std::optional<PlanQueue> existing =
      gang.item.in_repair ? with_existing_nodes(queue, context_.definitions->flavors)
                          : std::nullopt;
  if (!existing) return std::nullopt;
  Workload with_pods = gang.workload;
  with_pods.status.spares_others = false;
  const Applicant later{gang.window, gang.at, gang.item, with_pods, gang.allowed};
  const bool can_get_nodes =
      place_now(later, *existing).placed || victims_by_any_right(later, *existing).has_value();
  return can_get_nodes ? existing : std::nullopt;
}

/// It searches on the books as they will be when all victims so far are gone.
std::optional<Preemption> RoomSearch::find_victims(const WindowItem& item, const Workload& workload,
                                                   const PlanQueue& queue) {
  const auto reserved = [this, &item] {
    return backfill_ == nullptr
               ? std::vector<topology::CellId>()
               : backfill_->closed_to(backfill_->borrower(item.order(), INT64_MAX));
  };
  if (!preemptor_.may_preempt(queue) || !preemptor_.is_worth_searching(workload, queue, reserved))
    return std::nullopt;
  std::optional<Preemption> found;
  const auto search = [&] {
    const Preemptor::Gone gone(preemptor_, workload, preemptor_.claimed());
    found =
        Nominator(*context_.planner, context_.definitions->flavors, context_.rule(), &preemptor_)
            .preempt(workload, queue, context_.worlds->current());
  };
  preemptor_.share_searches(reserved());
  backfill_ == nullptr
      ? search()
      : backfill_->without_reserved(backfill_->borrower(item.order(), INT64_MAX), search);
  if (!found || (found->victims.empty() && preemptor_.claimed().empty()) ||
      !preemptor_.guarantees().fault(workload, queue, found->pod_sets).empty())
    return std::nullopt;
  return found;
}

std::optional<Preemption> RoomSearch::victims_by_any_right(const Applicant& gang,
                                                           const PlanQueue& queue,
                                                           std::set<GangId> only_among) {
  const WindowItem& item = gang.item;
  preemptor_.search_for(item.gang);
  preemptor_.search_only_among(std::move(only_among));
  const auto search = [&]() -> std::optional<Preemption> {
    for (const Confinement& limits : gang.allowed.choices()) {
      if (auto found = find_victims(item, *AsPlanned(gang.workload, limits), queue)) return found;
    }
    return std::nullopt;
  };
  std::optional<Preemption> found = search();
  if (!found && may_displace(item, queue))
    found = preemptor_.displacing(context_.options->profile.protected_gpus, search);
  return found;
}

std::optional<Preemption> RoomSearch::victims_among_new_admissions(const Applicant& gang,
                                                                   const PlanQueue& queue) {
  if (queue.is_kai || !queue.quota) return victims_by_any_right(gang, queue);
  std::set<GangId> admitted = new_admissions_in_its_way(context_, gang.workload, queue);
  return admitted.empty() ? std::nullopt : victims_by_any_right(gang, queue, std::move(admitted));
}

}  // namespace tessera::core
