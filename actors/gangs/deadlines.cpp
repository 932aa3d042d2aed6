// SPDX-License-Identifier: Apache-2.0
#include "actors/gangs/deadlines.h"

#include <algorithm>

namespace tessera::core {

NextStep next_step(const GangCondition& gang, const WaitLimits& limits, std::int64_t now,
                   GangProgress& progress) {
  // A controller needs a moment to say that a rank has finished, or that it wants fewer pods.
  constexpr std::int64_t kMoment = 3'000'000'000;
  const auto follow = [&](Wait wait, bool holds) {
    std::int64_t& since = progress.since(wait);
    since = !holds ? 0 : since == 0 ? now : std::min(since, now);
  };
  follow(Wait::kPods, gang.runs ? gang.has_idle_slots : gang.lacks_pods);
  follow(Wait::kBinding, gang.has_unbound);
  follow(Wait::kSlots,
         gang.lacks_slots && !(gang.runs && gang.most_nodes_unready && !gang.lost_for_good));
  follow(Wait::kStop, gang.stops);

  const std::int64_t timeout = limits.bind_timeout;
  const bool restarts = gang.can_suspend && (!progress.ran || gang.recall_fails_job);
  const bool may_evict = gang.tried_moving && !gang.keeps_pods;
  struct Row {
    Wait wait;
    bool applies;
    std::int64_t limit;
    GangStep step;
  };
  const std::initializer_list<Row> table = {
      {Wait::kStop, !gang.stop_is_needed, 0, GangStep::kCancel},
      {Wait::kStop, gang.stop_is_blocked && !gang.stop_is_requested,
       gang.can_suspend ? 2 * timeout : timeout, GangStep::kCancel},
      {Wait::kStop, true, gang.can_suspend ? timeout : 0, GangStep::kUseEvictionApi},
      {Wait::kSlots, !gang.runs && !gang.may_run && gang.tried_moving, 0, GangStep::kPlaceAnew},
      {Wait::kSlots,
       may_evict && (gang.lost_for_good || (gang.lost_node && limits.evicts_on_failure)), kMoment,
       GangStep::kEvict},
      {Wait::kSlots, may_evict && limits.max_wait > 0, limits.max_wait, GangStep::kEvict},
      {Wait::kPods, true, timeout, gang.runs ? GangStep::kFreeIdleSlots : GangStep::kBackOff},
      {Wait::kBinding, gang.unbound_on_broken_node && !gang.recall_fails_job, 0, GangStep::kRecall},
      {Wait::kBinding, restarts && !gang.has_added_pods, timeout, GangStep::kRestart},
      {Wait::kBinding, !restarts, timeout, GangStep::kRecall},
  };
  NextStep next;
  for (const Row& row : table) {
    if (!row.applies || progress.since(row.wait) == 0) continue;
    if (now - progress.since(row.wait) >= row.limit) return {row.step, next.due};
    next.due = std::min(next.due, progress.since(row.wait) + std::min(row.limit, INT64_MAX - now));
  }
  return next;
}

}  // namespace tessera::core
