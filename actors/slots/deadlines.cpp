// SPDX-License-Identifier: Apache-2.0
#include "actors/slots/deadlines.h"

#include <algorithm>
#include <span>

#include "model/gang_facts.h"
#include "topology/nodes/amounts.h"

namespace tessera::core {
namespace {

struct DeadlineRow {
  bool applies;
  GangStep step;
  std::optional<Wait> wait = {};  // Without a wait, the row is due at once.
  std::int64_t limit = 0;
  AdmissionEnd end = {};  // It has no sentence if the admission continues.
};

/// A controller needs a moment to say that a rank has finished, or that it wants fewer pods.
constexpr std::int64_t kMoment = 3'000'000'000;
constexpr AdmissionEnd kLostNode{EvictionReason::kNodeFailures,
                                 "one of its nodes is lost and cannot be replaced",
                                 AdmissionEnd::Detail::kSlots};
constexpr AdmissionEnd kLostRoom{EvictionReason::kWithdrawn,
                                 "pods of another scheduler did not yield",
                                 AdmissionEnd::Detail::kDenial};
constexpr AdmissionEnd kLostMembers{EvictionReason::kWithdrawn,
                                    "it has had fewer pods than its minimum for too long"};
constexpr AdmissionEnd kCrashLoop{EvictionReason::kBindTimeout,
                                  "its restarts have taken too long, and it has no pods"};
constexpr AdmissionEnd kStuckPod{EvictionReason::kNodeFailures,
                                 "it has lost a node, and its controller creates no pods",
                                 AdmissionEnd::Detail::kSlots};
constexpr AdmissionEnd kUselessNodes{EvictionReason::kWithdrawn, "its pods cannot use its nodes",
                                     AdmissionEnd::Detail::kSlots};
constexpr AdmissionEnd kPastTimeLimit{
    EvictionReason::kDeactivated,
    "it has run longer than its max-exec-time-seconds, or its deadline at admission"};
constexpr AdmissionEnd kNeverBound{EvictionReason::kBindTimeout,
                                   "a pod did not reach its node in time",
                                   AdmissionEnd::Detail::kUnboundPod};

DeadlineRow at_once(bool applies, GangStep step, AdmissionEnd end) {
  return {applies, step, {}, 0, end};
}

bool is_hopeless(const GangCondition& gang, const WaitLimits& limits) {
  const bool fails_fast = limits.evicts_on_failure && gang.lost_node && !gang.is_only_degraded;
  return gang.lacks_slots && !gang.will_preempt && !gang.grace_period &&
         ((gang.lost_for_good && !gang.has_terminating_pods) || fails_fast);
}

bool backs_off(const GangCondition& gang) { return gang.awaits_controller && gang.backoff > 0; }

bool has_used_up_backoffs(const WaitLimits& limits, const GangProgress& progress) {
  // The default maxWait equals the longest backoff of a Job, and one of those is no crash loop.
  constexpr std::int64_t kMargin = 60'000'000'000;
  return progress.backoff_time - kMargin > limits.restart_time;
}

/// Returns how much of a wait falls into the controller's present backoff, up to the time `until`.
std::int64_t paused_time(Wait wait, const GangCondition& gang, const WaitLimits& limits,
                         const GangProgress& progress, std::int64_t until = INT64_MAX) {
  const std::int64_t began = progress.since(Wait::kBackoff);
  if (began == 0 || progress.since(wait) == 0 || has_used_up_backoffs(limits, progress)) return 0;
  return std::max<std::int64_t>(
      0, std::min(until, began + gang.backoff) - std::max(began, progress.since(wait)));
}

auto withdrawal_table(const WithdrawalCondition& gang) {
  using enum EvictionReason;
  using enum GangStep;
  using Detail = AdmissionEnd::Detail;
  return std::to_array<DeadlineRow>({
      at_once(gang.was_suspended, kEvict, {kWithdrawn, "its job was suspended"}),
      at_once(gang.was_resumed_without_gate, kGiveBack,
              {kWithdrawn, "its job was resumed without Tessera's gate"}),
      at_once(gang.has_other_scheduler, kHandOver, {kWithdrawn, "another scheduler has its pods"}),
      at_once(gang.is_denied, kGiveBack, {kWithdrawn, "it cannot start", Detail::kDenial}),
      at_once(gang.was_scaled_from_zero, kEvict,
              {kWithdrawn, "it was scaled up from zero, so it is queued again"}),
      at_once(gang.has_lost_room, kBackOff, kLostRoom),
      at_once(gang.is_dead_pod, kHandOver, {kNodeFailures, "its pod is left on a dead node"}),
  });
}

auto stop_table(const StopCondition& gang, std::int64_t timeout) {
  using enum GangStep;
  const std::int64_t to_suspend = gang.can_suspend ? timeout : 0;
  return std::to_array<DeadlineRow>({
      {!gang.stop_is_needed, kCancel, Wait::kStop},
      {gang.may_delete_pods, kDeletePods, Wait::kStop, timeout},
      {gang.stop_is_blocked && !gang.stop_is_requested, kCancel, Wait::kStop, to_suspend + timeout},
      {true, kUseEvictionApi, Wait::kStop, to_suspend},
  });
}

auto deadline_table(const GangCondition& gang, const WaitLimits& limits,
                    const GangProgress& progress) {
  using enum EvictionReason;
  using enum GangStep;

  const std::int64_t timeout = limits.bind_timeout;
  const bool starts_over = gang.can_suspend && (!progress.ran || gang.recall_fails_job);
  const bool is_stranded = !gang.runs && !gang.may_run && !gang.restarts && gang.tried_moving;
  const bool has_pods_to_keep = gang.keeps_pods && !gang.restarts;
  const bool may_evict = gang.tried_moving && !has_pods_to_keep && !gang.awaits_victims;
  const auto extended = [&](Wait wait, std::int64_t limit) {
    return topology::saturating_add(limit, paused_time(wait, gang, limits, progress));
  };
  const std::int64_t restart_time_left =
      extended(Wait::kRestart, limits.restart_time - progress.restart_time);
  const std::int64_t time_for_pods = extended(Wait::kPods, timeout);
  const bool lacks_only_pods = gang.lacks_pods && !gang.lacks_slots;

  const std::int64_t max_wait =
      gang.grace_period ? std::max(*gang.grace_period, kMoment) : limits.max_wait;
  const bool awaits_first_pods = !gang.runs && (!gang.restarts || gang.may_be_scaled_away);
  const bool stops_group = gang.has_broken_group && max_wait > 0;
  return std::to_array<DeadlineRow>({
      {is_stranded && gang.lost_node, kPlaceAnew, Wait::kSlots, 0, kLostNode},
      {is_stranded, kPlaceAnew, Wait::kSlots, 0, kUselessNodes},
      {may_evict && is_hopeless(gang, limits), kEvict, Wait::kSlots, kMoment, kLostNode},
      {may_evict && max_wait > 0, kEvict, Wait::kSlots, extended(Wait::kSlots, max_wait),
       gang.lacks_slots ? kLostNode : kLostMembers},
      {may_evict && gang.lacks_slots, kEvict, Wait::kRestart, restart_time_left, kLostNode},
      {lacks_only_pods && gang.in_repair && gang.has_stuck_pod, kEvict, Wait::kRestart,
       restart_time_left, kStuckPod},
      {lacks_only_pods, kBackOff, Wait::kRestart, restart_time_left, kCrashLoop},
      {gang.restarts && gang.lacks_pods && has_used_up_backoffs(limits, progress), kBackOff,
       Wait::kBackoff, kMoment, kCrashLoop},
      {stops_group, kStopBrokenGroups, Wait::kPods, max_wait},
      {gang.runs && !stops_group, kFreeIdleSlots, Wait::kPods, time_for_pods},
      {awaits_first_pods, kBackOff, Wait::kPods, time_for_pods, {kBindTimeout, kMissingPods}},
      {gang.unbound_on_broken_node && !gang.recall_fails_job, kRecall, Wait::kBinding},
      {starts_over && !gang.has_added_pods, kBackOff, Wait::kBinding, timeout, kNeverBound},
      {!starts_over, kRecall, Wait::kBinding, timeout},
      at_once(gang.is_past_time_limit, kDeactivate, kPastTimeLimit),
  });
}

/// The first row that is due decides.
NextStep first_due(std::span<const DeadlineRow> table, std::int64_t now,
                   const GangProgress& progress) {
  NextStep next;
  for (const DeadlineRow& row : table) {
    if (!row.applies || (row.wait && progress.since(*row.wait) == 0)) continue;
    const std::int64_t since = row.wait ? progress.since(*row.wait) : now;
    if (now - since >= row.limit)
      return {row.step, row.end.sentence.empty() ? std::nullopt : std::optional(row.end), next.due};
    next.due = std::min(next.due, since + std::min(row.limit, INT64_MAX - now));
  }
  return next;
}

/// The waits that the backoff has paused continue as if they had begun that much later.
void end_backoff(const GangCondition& gang, const WaitLimits& limits, std::int64_t now,
                 GangProgress& progress) {
  for (const Wait wait : {Wait::kPods, Wait::kSlots, Wait::kRestart})
    progress.since(wait) += paused_time(wait, gang, limits, progress, now);
  progress.backoff_time += paused_time(Wait::kBackoff, gang, limits, progress, now);
  progress.since(Wait::kBackoff) = 0;
}

/// The time is renewed only when the gang stops being whole, so that a healthy gang needs no write.
void add_up_restarts(const GangCondition& gang, const WaitLimits& limits, std::int64_t now,
                     GangProgress& progress) {
  const bool is_whole = gang.runs && !gang.lacks_slots && !gang.lacks_members &&
                        !gang.lacks_ranks && !backs_off(gang);
  if (!is_whole && progress.whole_since != 0) {
    if (now - progress.whole_since >= limits.restart_time)
      progress.restart_time = progress.backoff_time = 0;
    progress.whole_since = 0;
  }
  if (const std::int64_t since = progress.since(Wait::kRestart); since != 0 && !gang.restarts)
    progress.restart_time += std::max<std::int64_t>(
        0, now - since - paused_time(Wait::kRestart, gang, limits, progress, now));
  if (is_whole && progress.restart_time + progress.backoff_time > 0 && progress.whole_since == 0)
    progress.whole_since = now;
}

void follow_waits(const GangCondition& gang, bool stops, const WaitLimits& limits, std::int64_t now,
                  GangProgress& progress) {
  const auto follow = [&](Wait wait, bool holds) {
    std::int64_t& since = progress.since(wait);
    since = !holds ? 0 : since == 0 ? now : std::min(since, now);
  };
  if (!backs_off(gang) || gang.has_failed_again) end_backoff(gang, limits, now, progress);
  follow(Wait::kBackoff, backs_off(gang));
  follow(Wait::kPods, gang.runs ? gang.has_idle_slots : gang.lacks_pods);
  follow(Wait::kBinding, gang.has_unbound);
  const bool suspects_control_plane = gang.runs && gang.most_nodes_unready && !gang.lost_for_good;
  follow(Wait::kSlots, (gang.lacks_slots || gang.lacks_members) && !suspects_control_plane);
  follow(Wait::kStop, stops);
  add_up_restarts(gang, limits, now, progress);
  // The controller may wait for the old pods to end, and those have a deadline of their own.
  follow(Wait::kRestart,
         gang.restarts && (!gang.has_terminating_pods || progress.since(Wait::kRestart) != 0));
}

}  // namespace

NextStep withdrawal_step(const WithdrawalCondition& gang) {
  return first_due(withdrawal_table(gang), 0, {});
}

NextStep next_step(const GangCondition& gang, const WaitLimits& limits, std::int64_t now,
                   GangProgress& progress) {
  follow_waits(gang, false, limits, now, progress);
  return first_due(deadline_table(gang, limits, progress), now, progress);
}

NextStep stop_step(const StopCondition& gang, const WaitLimits& limits, std::int64_t now,
                   GangProgress& progress) {
  // Giving up empty slots must not renew the time in which the first pods may appear.
  const bool awaits_pods = !gang.stops && !progress.ran && progress.since(Wait::kPods) != 0;
  follow_waits({.lacks_pods = awaits_pods}, gang.stops, limits, now, progress);
  return first_due(stop_table(gang, limits.bind_timeout), now, progress);
}

std::string_view eviction_sentence(EvictionReason reason) {
  using enum EvictionReason;
  constexpr auto kSentences = std::to_array<AdmissionEnd>({
      {kPreempted, "evicted for another gang"},
      {kDeactivated, "the gang is not active"},
      {kPodsReadyTimeout, "its pods were not ready in time"},
      {kClusterQueueStopped, "its queue is drained"},
      {kLocalQueueStopped, "its queue is drained"},
      kLostNode,
  });
  for (const AdmissionEnd& each : kSentences) {
    if (each.reason == reason) return each.sentence;
  }
  return "its admission cannot be carried out";
}

}  // namespace tessera::core
