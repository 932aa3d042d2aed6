// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/pod_stopper.h"

#include "server/kubernetes/acting/suspect_nodes.h"

namespace tessera::kubernetes {
namespace {

using core::EvictionReason;
using core::GangStep;
using core::Wait;
using What = core::GangOrder::What;

}  // namespace

Directive PodStopper::shedding(const core::WorkloadState& gang) {
  std::vector<const Pod*> pods;
  for (std::size_t i = 0; i < slots_.pods().size(); ++i) {
    if (slots_.result().steps[i] == core::PodStep::kStop) pods.push_back(slots_.pods()[i]);
  }
  std::vector<const Pod*> fence = pods_to_fence(slots_);
  if (!fence.empty()) return {.holds = true, .fence = std::move(fence)};
  return stop(gang, std::move(pods), {});
}

StopState PodStopper::state(const core::WorkloadState& gang) const {
  // An earlier leader may have passed on the room of a gang without pods, so it is never spared.
  const auto runs = [](const auto& member) { return member.second->runs(); };
  if (gang.evicting ? std::ranges::none_of(mirror_.members(gang.workload->uid), runs) : is_over_)
    return StopState::kOver;
  const Job* job = gang.evicting ? suspendable_job(mirror_, *gang.workload) : nullptr;
  if (job != nullptr && (job->suspended || writer_.outcome().sent_suspend))
    return StopState::kSuspended;
  if (!writer_.outcome().stop_refusal.empty()) return StopState::kRefused;
  return progress_.since(Wait::kStop) == 0 ? StopState::kPending : StopState::kUnderWay;
}

Directive PodStopper::evicting(const core::WorkloadState& gang) {
  const Job* job = suspendable_job(mirror_, *gang.workload);
  const EvictionReason reason = gang.eviction.value_or(EvictionReason::kWithdrawn);
  const Job* owner = mirror_.job(*gang.workload);
  const bool gives_up = reason == EvictionReason::kPodsReadyTimeout ||
                        reason == EvictionReason::kBindTimeout ||
                        reason == EvictionReason::kNodeFailures ||
                        (reason == EvictionReason::kWithdrawn && job == nullptr &&
                         (owner == nullptr || !owner->suspended));
  core::StopCondition condition{.can_suspend = job != nullptr};
  condition.stop_is_requested =
      gang.deactivated || (!gives_up && reason != EvictionReason::kPreempted);
  const bool is_active_again = reason == EvictionReason::kDeactivated && !gang.deactivated;
  condition.stop_is_needed = !is_active_again || state(gang) >= StopState::kSuspended;
  std::vector<const Pod*> pods;
  for (const auto& [name, pod] : mirror_.members(gang.workload->uid)) {
    if (pod->released() && !pod->overdue) pods.push_back(pod);
    if (!gives_up || gang.deactivated || !pod->runs() || pod->bound || !pod->controller.empty())
      continue;
    condition.stop_is_needed = false;  // Nothing would create this pod again.
    spared_until_ = calls_.now() + shared_.settings.bind_timeout;
  }
  // A preemptor must not count on a gang whose pods cannot be stopped.
  core::GangOrder report = order_to(What::kReport);
  core::Protection& protection = report.facts.emplace(gang.facts).protection;
  if (condition.stop_is_requested && !writer_.outcome().stop_refusal.empty()) {
    // The full protection comes first, because it ends the promises that already count on the gang.
    const bool yields_to_reclaim = shared_.settings.reclaim_ignores_budgets &&
                                   !writer_.outcome().stop_was_denied &&
                                   protection != core::Protection::kNone;
    protection = yields_to_reclaim ? core::Protection::kUnlessReclaimed : core::Protection::kFull;
  }
  if (std::none_of(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); }))
    protection = core::Protection::kNone;
  if (reason == EvictionReason::kPodsReadyTimeout && progress_.since(Wait::kStop) == 0)
    add_suspects(nodes_of_stuck_pods(mirror_.members(gang.workload->uid)), *report.facts);
  return report.facts != gang.facts ? Directive{std::move(report)}
                                    : stop(gang, std::move(pods), condition);
}

/// Returns nothing if the gang already holds exactly the slots that these pods use.
std::optional<core::GangOrder> PodStopper::keep_used_slots(const core::WorkloadState& gang,
                                                           const std::vector<const Pod*>& pods) {
  const auto used_among = [&](const std::vector<core::Slot>& slots) {
    return slots_used_by(pods, slots, PodPlaces(gang), mirror_.nodes());
  };
  std::vector<core::Slot> used = used_among(core::slots_of(*gang.admission)), adopted;
  if (used.size() < pods.size()) adopted = used_among(slots_.with_adopted(gang, *gang.admission));
  const bool adopts = adopted.size() > used.size();
  if (!adopts && std::ssize(used) == gang.admission->pods()) return std::nullopt;
  const auto held = std::make_shared<core::Admission>(
      core::with_slots(*gang.admission, std::move(adopts ? adopted : used)));
  complete_admission(mirror_, gang, *held);
  core::GangOrder order = order_to(What::kRevise);
  order.admission = held;
  return order;
}

core::GangOrder PodStopper::cancellation(const core::WorkloadState& gang) {
  core::GangOrder order = order_to(What::kCancel);
  order.facts.emplace(gang.facts).budgets = budgets_of(mirror_, gang);
  if (!writer_.outcome().stop_refusal.empty())
    spared_until_ =
        calls_.now() + doubled(4 * shared_.settings.bind_timeout,
                               count_refusal(blocked_evictions_, spared_until_, calls_.now()));
  if (calls_.now() < spared_until_) order.facts->protection = core::Protection::kFull;
  // The scheduler may choose the gang again at once.
  progress_.since(Wait::kStop) = 0;
  end_stop();
  return order;
}

/// The gang keeps the slots of these pods until they are gone or overdue.
Directive PodStopper::stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                           core::StopCondition condition) {
  constexpr std::int64_t kUsualStop = 5 * kSecond;
  const auto running =
      std::count_if(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); });
  condition.stops = running > 0;
  is_over_ = running == 0;
  const bool awaits_turn = is_victim(gang) && state(gang) < StopState::kSuspended &&
                           !shared_.preemptions->may_stop(gang);
  if (awaits_turn && state(gang) == StopState::kPending) return {.holds = true};
  condition.stop_is_blocked = !writer_.outcome().stop_refusal.empty();
  if (!condition.stop_is_blocked) marks_.set(Wait::kStop, -running, progress_);
  const bool is_reclaimed = gang.preempted && core::reclaims_quota(gang.preempted->reason);
  condition.may_delete_pods = shared_.settings.reclaim_ignores_budgets && is_reclaimed &&
                              condition.stop_is_blocked && !writer_.outcome().stop_was_denied;
  const GangStep step = step_for(condition);
  if (step == GangStep::kCancel) return {.cancels = true};
  if (gang.stopped || awaits_turn) return {.holds = true};
  if (pods.empty()) {
    Directive out{.order = order_to(What::kStopped), .holds = true};
    if (gang.evicting) return out;
    if (gang.workload->is_made_of_pods()) {
      out.order->facts.emplace(gang.facts).awaits_pods = true;  // Nothing may create them again.
    } else {
      // It asks for the lost slots again, and only the next report says whether pods need them.
      // Other gangs would otherwise be told of evictions that are cancelled at once.
      out.order->facts.emplace(gang.facts).never_preempts = true;
    }
    return out;
  }
  // The empty slots are kept while the eviction may still be cancelled.
  const bool is_final = running == 0 || condition.stop_is_requested;
  if (!is_final || stopped_at_ == 0) stopped_at_ = is_final ? calls_.now() : 0;
  const bool is_slow = is_final && calls_.is_past(stopped_at_ + kUsualStop);
  if (is_slow && !gang.shed) {
    // By now the budgets themselves show the evictions.
    if (running == 0 && !gang.facts.budgets.empty()) {
      core::GangOrder report = report_of(gang.facts);
      report.facts->budgets.clear();
      return {std::move(report)};
    }
    std::optional<core::GangOrder> order = keep_used_slots(gang, pods);
    if (order) {
      stopped_at_ = calls_.now();
      return {std::move(order)};
    }
  }
  if (step == GangStep::kDeletePods) return {.holds = true, .remove = std::move(pods)};
  if (step != GangStep::kUseEvictionApi) pods.clear();
  return {
      .holds = true, .suspends = running > 0 && condition.can_suspend, .evict = std::move(pods)};
}

core::GangStep PodStopper::step_for(const core::StopCondition& condition) {
  const std::int64_t now = shared_.runtime.wall_time();
  const core::NextStep next = core::stop_step(
      condition, core::wait_limits(shared_.profile, shared_.settings.bind_timeout), now, progress_);
  if (next.due != INT64_MAX) calls_.wake_at(calls_.now() + (next.due - now));
  return next.step;
}

}  // namespace tessera::kubernetes
