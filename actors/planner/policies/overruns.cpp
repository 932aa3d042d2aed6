// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/overruns.h"

#include <algorithm>
#include <ranges>

#include "actors/cache/trial.h"
#include "actors/planner/evaluation/as_planned.h"

namespace tessera::core {

void Overruns::came(const Admitted& gang, const Held& held) {
  if (!gang.workload->status.limit_is_enforced) return;
  const std::int64_t since = gang.since == INT64_MAX ? now_ : gang.since;
  const std::int64_t end = topology::saturating_add(since, gang.workload->limit);
  by_gang_[gang.gang] = by_end_.try_emplace({end, gang.gang}, &held).first;
}

void Overruns::goes(GangId gang) {
  if (by_gang_.empty()) return;
  if (const auto known = by_gang_.extract(gang)) by_end_.erase(known.mapped());
}

void Overruns::review(const PlanContext& context, Plan& plan) {
  now_ = context.time();
  if (!std::exchange(is_watching_, true)) {
    for (const auto& [id, gang] : usage_.live()) came(gang, usage_.current().held().at(id));
    usage_.watch(*this);
  }
  const auto in_time = by_end_.lower_bound({topology::saturating_add(now_, 1), GangId{}});
  if (in_time != by_end_.end()) plan.retry_at = std::min(plan.retry_at, in_time->first.first);
  if (in_time == by_end_.begin()) return;
  for (const RefusedWorkload& each : plan.refused) {
    if (!each.preemption) add_blockers(context, *each.workload, in_time, plan.overdue);
  }
}

/// Adds no gang that the waiting one can do without. Those that are the least late are spared
/// first.
void Overruns::add_blockers(const PlanContext& context, const Workload& waiting,
                            Ends::const_iterator in_time, std::vector<GangId>& blockers) const {
  const Directory::Entry entry = context.definitions->directory.enter(waiting);
  if (!entry.stands || entry.reason != Reason::kNone) return;
  const AsPlanned planned(waiting, *entry.queue, context);
  const auto fits = [&] {
    return context.planner->evaluate(*planned, *entry.queue, usage_.current(), context.rule())
        .placed;
  };
  const std::ranges::subrange late(by_end_.begin(), in_time);
  Trial trial(usage_.current());
  for (const auto& [key, held] : late) trial.release(*held);
  // The room of a gang that is stopping already comes free in any case.
  std::set<GangId> stopping;
  if (const PreemptionState* state = context.preemptions) {
    for (const auto& [gang, preemptor] : state->evicting) {
      if (state->shedding.contains(gang) || !usage_.live().contains(gang)) continue;
      stopping.insert(gang);
      trial.release(usage_.current().held().at(gang));
    }
  }
  if (!fits()) return;
  for (const auto& [key, held] : late | std::views::reverse) {
    if (stopping.contains(key.second)) continue;
    trial.restore(*held);
    if (fits()) continue;
    trial.release(*held);
    blockers.push_back(key.second);
  }
}

}  // namespace tessera::core
