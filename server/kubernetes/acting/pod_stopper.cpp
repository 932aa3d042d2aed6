// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/pod_stopper.h"

#include "server/kubernetes/acting/suspect_nodes.h"

namespace tessera::kubernetes {
namespace {

using core::EvictionReason;
using core::GangStep;
using core::Wait;
using What = core::GangOrder::What;

/// After a refusal, a budget may come to allow some victims of a preemption but not all of them,
/// or one may have been spared. The evictions of the others are then cancelled at their deadline.
bool would_stop_in_vain(const Leadership& shared, const core::WorkloadState& gang,
                        const core::StopCondition& condition) {
  const bool may_be_cancelled =
      condition.stop_is_blocked && !condition.stop_is_requested && !condition.may_delete_pods;
  return may_be_cancelled && gang.preempted &&
         (!shared.can_stop_all_victims(gang) ||
          shared.follow_other_victims(gang) == VictimStep::kCancel);
}

/// The scheduler chooses such a victim only if it has not heard of the budget's present state.
bool is_kept_by_budget(const Mirror& mirror, const core::WorkloadState& gang) {
  const std::vector<core::BudgetUse> budgets = budgets_of(mirror, gang);
  const bool may_be_reclaimed = !gang.preempted || core::reclaims_quota(gang.preempted->reason);
  return gang.evicting && std::any_of(budgets.begin(), budgets.end(), [&](const auto& each) {
           return forbids_stop(mirror, each) && !(may_be_reclaimed && each.yields_to_reclaim);
         });
}

}  // namespace

Directive PodStopper::shedding(const core::WorkloadState& gang) {
  std::vector<const Pod*> pods;
  for (std::size_t i = 0; i < slots_.pods().size(); ++i) {
    if (slots_.result().steps[i] == core::PodStep::kStop) pods.push_back(slots_.pods()[i]);
  }
  std::vector<const Pod*> fence = pods_to_fence(slots_);
  if (!fence.empty()) return {.holds = true, .fence = std::move(fence)};
  return stop(gang, std::move(pods),
              {.stop_is_needed = !is_victim(gang) || shared_.is_awaited(gang)});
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
  if (!gang.deactivated && !writer_.outcome().sent_suspend && (job == nullptr || !job->suspended))
    condition.stop_is_needed = reason == EvictionReason::kPreempted
                                   ? shared_.is_awaited(gang)
                                   : reason != EvictionReason::kDeactivated;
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

Directive PodStopper::cancellation(const core::WorkloadState& gang, bool was_blocked) {
  core::GangOrder order = order_to(What::kCancel);
  order.facts.emplace(gang.facts).budgets = budgets_of(mirror_, gang);
  const bool exceeds_budget = turn_.exceeds_budget() || is_kept_by_budget(mirror_, gang);
  // The scheduler may choose the gang again at once.
  turn_ = {};
  if (!was_blocked) progress_.since(Wait::kStop) = 0;
  const bool has_preemptor =
      gang.eviction != EvictionReason::kDeactivated && shared_.is_awaited(gang);
  const bool breaks_other_promise = !has_preemptor && shared_.is_in_a_promise(gang);
  if (was_blocked) {
    spared_until_ =
        calls_.now() + doubled(4 * shared_.settings.bind_timeout,
                               count_refusal(blocked_evictions_, spared_until_, calls_.now()));
  } else if (exceeds_budget || breaks_other_promise) {
    spared_until_ = calls_.now() + 5 * kSecond;  // The other victims see this, and are spared too.
  }
  if (calls_.now() < spared_until_) order.facts->protection = core::Protection::kFull;
  return {std::move(order)};
}

VictimStep PodStopper::step_of_victim(const core::WorkloadState& gang,
                                      const core::StopCondition& condition) {
  const bool may_be_spared = is_victim(gang) && condition.stops && condition.stop_is_needed &&
                             !condition.stop_is_requested && !has_begun();
  if (!may_be_spared) return VictimStep::kStop;
  return is_kept_by_budget(mirror_, gang) ? VictimStep::kCancel : turn_.next(shared_, gang);
}

/// The gang keeps the slots of these pods until they are gone or overdue.
Directive PodStopper::stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                           core::StopCondition condition) {
  constexpr std::int64_t kUsualStop = 5 * kSecond;
  const auto running =
      std::count_if(pods.begin(), pods.end(), [](const Pod* pod) { return pod->runs(); });
  condition.stops = running > 0;
  const VictimStep turn = step_of_victim(gang, condition);
  if (turn == VictimStep::kWait) {
    calls_.wake_at(calls_.now() + VictimTurn::kPause);
    return {.holds = true};
  }
  if (turn == VictimStep::kCancel) condition.stop_is_needed = false;
  condition.stop_is_blocked = !writer_.outcome().stop_refusal.empty();
  if (!condition.stop_is_blocked) marks_.set(Wait::kStop, -running, progress_);
  if (gang.preempted) progress_.is_reclaimed = core::reclaims_quota(gang.preempted->reason);
  condition.may_delete_pods = shared_.settings.reclaim_ignores_budgets && progress_.is_reclaimed &&
                              condition.stop_is_blocked && !writer_.outcome().stop_was_denied;
  const GangStep step = step_for(condition);
  if (step == GangStep::kCancel) return cancellation(gang, condition.stop_is_blocked);
  if (gang.stopped) return {.holds = true};
  if (pods.empty()) {
    Directive out{.order = order_to(What::kStopped), .holds = true};
    if (gang.evicting) return out;
    if (gang.workload->is_made_of_pods()) {
      out.order->facts.emplace(gang.facts).awaits_pods = true;  // Nothing may create them again.
    } else {
      // It asks for the lost slots again, and only the next report says whether pods need them.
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
  const bool awaits_budgets = would_stop_in_vain(shared_, gang, condition);
  if (awaits_budgets) calls_.wake_at(calls_.now() + kSecond);  // The other victims do not wake it.
  if (step != GangStep::kUseEvictionApi || awaits_budgets) pods.clear();
  return {
      .holds = true, .suspends = running > 0 && condition.can_suspend, .evict = std::move(pods)};
}

core::GangStep PodStopper::step_for(const core::StopCondition& condition) {
  const std::int64_t now = shared_.runtime.wall_time();
  const core::NextStep next = core::stop_step(
      condition, core::wait_limits(shared_.profile, shared_.settings.bind_timeout), now, progress_);
  // The stop also depends on other gangs, which do not wake this one.
  if (condition.stops) calls_.wake_at(calls_.now() + std::min(kSecond, next.due - now));
  return next.step;
}

}  // namespace tessera::kubernetes
