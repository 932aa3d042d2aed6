// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/preemptions.h"

#include <algorithm>
#include <ranges>

#include "server/kubernetes/acting/gang_facts.h"

namespace tessera::kubernetes {
namespace {

using Stage = core::PreemptionStage;

constexpr core::AbortCause kEvictionRefused{"an eviction was refused", true},
    kGangStays{"a gang in its way keeps its nodes"};

bool loses_pods(const live::GangPtr& gang) { return gang && (gang->evicting || gang->shed); }

/// The key is empty if a new leader could not find the preemptor.
std::string preemptor_key(const core::WorkloadState& victim) {
  return victim.preempted ? victim.preempted->workload : "";
}

/// Returns the budgets that can refuse the gang's eviction for good.
std::vector<core::BudgetUse> enforced_budgets(const Mirror& mirror,
                                              const core::WorkloadState& gang) {
  if (gang.stored) return {};
  std::vector<core::BudgetUse> budgets = budgets_of(mirror, gang);
  const bool is_reclaimed = gang.preempted && core::reclaims_quota(gang.preempted->reason);
  std::erase_if(budgets, [&](const core::BudgetUse& each) {
    return each.can_suspend || (is_reclaimed && each.yields_to_reclaim);
  });
  return budgets;
}

/// Adds up what several victims ask of each budget.
class BudgetSums {
 public:
  void add(const Mirror& mirror, std::vector<core::BudgetUse> uses) {
    for (core::BudgetUse& use : uses) {
      use.pods = pods_[use.name] += use.pods;
      is_exceeded_ = is_exceeded_ || forbids_stop(mirror, use);
    }
  }
  bool is_exceeded() const { return is_exceeded_; }

 private:
  std::map<std::string, std::int64_t> pods_;
  bool is_exceeded_ = false;
};

/// The scheduler itself ends a promise whose nodes have become unusable, once it knows of that.
bool has_unreported_node(const Leadership& shared, const core::Admission& promised) {
  for (const core::PodSetAssignment& pods : promised.pod_sets) {
    if (!pods.names_hosts()) continue;
    for (const auto domain : pods.domains) {
      const std::string node = shared.mirror.nodes().of_host(domain.values.back());
      if (shared.feed.is_pending(live::node_kind().key("", node))) return true;
    }
  }
  return false;
}

/// A gang in repair may preempt for pods that its controller is about to create again.
bool lacks_pods_for_promise(const Mirror& mirror, const core::WorkloadState& gang) {
  if (gang.promise->repairs) return false;
  const core::GangFacts facts = facts_of(mirror, gang, gang.promise->grows);
  return facts.never_preempts ||
         (gang.promise->grows &&
          gang.admission->pods() >= gang.workload->total_pods() - finished_in(facts));
}

}  // namespace

bool is_victim(const core::WorkloadState& gang) {
  return !gang.deactivated && (gang.evicting ? gang.eviction == core::EvictionReason::kPreempted
                                             : gang.shed && gang.preempted);
}

void Preemptions::take(const live::GangPtr& before, const live::GangPtr& after) {
  follow_admission(before, after);
  const bool wants_room = after && !after->deactivated &&
                          (after->promise ? after->waits() || after->promise->grows
                                          : after->waits() && !shared_.profile.hold);
  if (!wants_room && !loses_pods(after) && preemptors_.empty() && losing_.empty()) return;
  const std::string key = (after ? after : before)->workload->key();
  const bool has_same_promise =
      wants_room && preemptors_.contains(key) && preemptors_.at(key)->promise == after->promise;
  wants_room ? void(preemptors_[key] = after) : void(preemptors_.erase(key));
  if (!has_same_promise && all_.contains(key)) propose(all_.at(key));
  loses_pods(after) ? void(losing_[key] = after) : void(losing_.erase(key));
  follow_victim(before, after);
  wake();
}

void Preemptions::follow_admission(const live::GangPtr& before, const live::GangPtr& after) {
  const core::Admission* had = before ? before->admission.get() : nullptr;
  if (!after || !after->admission || after->stored) {
    if (had != nullptr) note_recorded(*before);
    return;
  }
  if (had == after->admission.get()) return;
  const GangRecord* record = shared_.mirror.record(record_name(*after->workload));
  const bool is_new = had != nullptr ? after->admission->pods() > had->pods()
                                     : record == nullptr || !record->has_admission;
  if (is_new && shared_.lease.is_held())
    unrecorded_.try_emplace(after->workload->key(), after->admission->cluster_queue, calls_->now());
}

void Preemptions::note_recorded(const core::WorkloadState& gang) {
  if (!unrecorded_.empty() && unrecorded_.erase(gang.workload->key()) > 0) wake();
}

/// A new leader would not know of it, and might find that the queue has borrowed nothing.
bool Preemptions::has_unrecorded_admission(const std::string& queue, std::int64_t until) const {
  return std::ranges::any_of(unrecorded_ | std::views::values, [&](const auto& each) {
    return each.second <= until && each.first == queue;
  });
}

void Preemptions::follow_victim(const live::GangPtr& before, const live::GangPtr& after) {
  const auto preemptor_of = [](const live::GangPtr& gang) {
    return gang && is_victim(*gang) ? std::optional(preemptor_key(*gang)) : std::nullopt;
  };
  const std::optional<std::string> was = preemptor_of(before), is = preemptor_of(after);
  if (was == is) return;
  if (was) {
    Preemption& left = all_.at(*was);
    left.victims.erase(before->workload->key());
    if (left.victims.empty()) all_.erase(*was);
  }
  if (!is) return;
  Preemption& joined = all_[*is];
  joined.victims[after->workload->key()] = false;
  propose(joined);
}

/// A commit covers only the promise and the victims that it has seen.
void Preemptions::propose(Preemption& preemption) const {
  if (core::is_committed(preemption.stage)) preemption.stage = Stage::kProposed;
  if (preemption.stage == Stage::kProposed && shared_.sources.has_outdated_pods())
    preemption.stage = Stage::kOutdated;
}

void Preemptions::wake() {
  if (all_.empty() || !shared_.inherited_pods || std::exchange(woken_, true)) return;
  const std::int64_t rest = rests_until_ - calls_->now();
  actor_->post_after(rest < kMillisecond ? 0 : rest, [this, weak = std::weak_ptr(calls_)] {
    if (weak.expired()) return;
    woken_ = false;
    if (shared_.lease.is_held()) review();
  });
}

bool Preemptions::may_stop(const core::WorkloadState& victim) const {
  const auto own = all_.find(preemptor_key(victim));
  if (own == all_.end() || !core::is_committed(own->second.stage)) return false;
  const auto turn = own->second.victims.find(victim.workload->key());
  return turn != own->second.victims.end() && turn->second;
}

StopState Preemptions::state_of(const core::WorkloadState& gang) const {
  const Participant* actor = gang.stopped ? nullptr : actor_of_(gang);
  return actor == nullptr ? StopState::kOver : actor->stop_state();
}

/// Other gangs may wait for the victim's room too, but need not have a right to it.
bool Preemptions::awaits(const std::string& preemptor, const std::string& victim) const {
  const auto gang = preemptors_.find(preemptor);
  if (gang == preemptors_.end()) return false;
  const std::shared_ptr<const core::Promise>& promise = gang->second->promise;
  return !promise || std::ranges::binary_search(promise->waits_for, victim);
}

Preemptions::Keys Preemptions::revocable_victims(const std::string& preemptor) const {
  Keys found;
  if (!all_.contains(preemptor)) return found;
  for (const std::string& key : all_.at(preemptor).victims | std::views::keys) {
    if (!being_spared_.contains(key) && state_of(*losing_.at(key)) < StopState::kSuspended)
      found.insert(key);
  }
  return found;
}

/// The next review comes after a rest in proportion to the number of gangs that this one has read.
void Preemptions::review() {
  constexpr std::int64_t kRestPerGang = 20'000;
  rests_until_ = calls_->now() + kRestPerGang * std::ssize(losing_);
  spare_needless_victims();
  Findings findings;
  for (auto& [key, preemption] : all_) {
    const bool is_over = revocable_victims(key).empty();
    if (is_over || core::is_committed(preemption.stage)) preemption.proposed_at = 0;
    if (is_over && preemption.stage == Stage::kOutdated) preemption.stage = Stage::kProposed;
    if (is_over || preemption.stage == Stage::kAborted) continue;
    if (preemption.proposed_at == 0) preemption.proposed_at = calls_->now();
    findings[key] = examine(key, preemption);
  }
  for (const auto& [key, finding] : findings) {
    Preemption& preemption = all_.at(key);
    if (preemption.stage == Stage::kAborted) continue;
    core::PreemptionCondition condition = finding.condition;
    if (!core::is_committed(preemption.stage) && !commits_with_others(key, findings))
      condition.awaits_other_eviction = true;
    const core::PreemptionStep step = core::preemption_step(preemption.stage, condition);
    if (step.stage == Stage::kAborted) {
      abort(revocable_victims(key), step.cause);
      continue;
    }
    enter(preemption, step.stage, finding.guarded);
    if (step.stage != Stage::kProposed) continue;
    calls_->wake_at(preemption.proposed_at + shared_.settings.bind_timeout);
    if (condition.has_changed_node)
      shared_.feed.after_pending(calls_->in_actor([this] { wake(); }));
  }
}

void Preemptions::spare_needless_victims() {
  Keys needless;
  for (const auto& [preemptor, preemption] : all_) {
    if (preemption.stage == Stage::kAborted) continue;
    for (const std::string& key : revocable_victims(preemptor)) {
      if (!awaits(preemptor, key)) needless.insert(key);
    }
  }
  abort(std::move(needless), kGangStays);
}

Preemptions::Finding Preemptions::examine(const std::string& preemptor,
                                          const Preemption& preemption) const {
  Finding out;
  core::PreemptionCondition& condition = out.condition;
  condition.is_listing_pods = shared_.sources.has_outdated_pods();
  condition.is_overdue = calls_->now() >= preemption.proposed_at + shared_.settings.bind_timeout;
  // A budget may already count an eviction whose pod still seems to run.
  BudgetSums of_pending, of_all;
  bool is_refused = false;
  Keys borrowers;
  for (const std::string& key : preemption.victims | std::views::keys) {
    if (being_spared_.contains(key)) continue;
    const core::WorkloadState& victim = *losing_.at(key);
    const StopState state = state_of(victim);
    condition.has_begun = condition.has_begun || state != StopState::kPending;
    is_refused = is_refused || state == StopState::kRefused;
    if (state == StopState::kOver) continue;
    if (victim.preempted && core::reclaims_quota(victim.preempted->reason))
      borrowers.insert(victim.admission->cluster_queue);
    const std::vector<core::BudgetUse> budgets = enforced_budgets(shared_.mirror, victim);
    if (!budgets.empty()) out.guarded.insert(key);
    if (!victim.evicting) continue;  // Its budgets also count the pods that it keeps.
    of_all.add(shared_.mirror, budgets);
    if (state == StopState::kPending) of_pending.add(shared_.mirror, budgets);
  }
  condition.awaits_admission = std::ranges::any_of(borrowers, [&](const std::string& queue) {
    return has_unrecorded_admission(queue, preemption.proposed_at);
  });
  condition.has_guarded_victim = !out.guarded.empty();
  condition.exceeds_budget = of_pending.is_exceeded();
  condition.is_blocked = is_refused && of_all.is_exceeded();
  if (const auto gang = preemptors_.find(preemptor); gang == preemptors_.end()) {
    condition.is_active = false;
  } else if (gang->second->promise) {
    examine_preemptor(*gang->second, out);
  }
  return out;
}

void Preemptions::examine_preemptor(const core::WorkloadState& preemptor, Finding& finding) const {
  const Mirror& mirror = shared_.mirror;
  const core::Promise& promise = *preemptor.promise;
  const std::string own = preemptor.workload->key();
  core::PreemptionCondition& condition = finding.condition;
  for (const std::string& key : promise.waits_for) {
    if (being_spared_.contains(key)) condition.awaits_other_eviction = true;
    const auto found = losing_.find(key);
    if (found == losing_.end() || state_of(*found->second) == StopState::kOver) continue;
    const core::WorkloadState& other = *found->second;
    if (!is_victim(other)) {
      condition.awaits_other_eviction = true;
    } else if (preemptor_key(other) != own) {
      finding.awaited.insert(preemptor_key(other));
      if (!enforced_budgets(mirror, other).empty()) condition.has_guarded_victim = true;
    }
  }
  if (core::is_committed(all_.at(own).stage)) return;
  condition.has_changed_node = has_unreported_node(shared_, promise.admission);
  if (preemptor.stored) return;  // A Workload shows no promise, and gets its pods later.
  const GangRecord* record = mirror.record(record_name(*preemptor.workload));
  const Job* job = mirror.job(*preemptor.workload);
  condition.is_recorded =
      record != nullptr && std::ranges::includes(record->awaited, revocable_victims(own));
  condition.is_active = record != nullptr && record->active &&
                        (job == nullptr ? preemptor.of_pods : !job->terminating);
  condition.lacks_pods = lacks_pods_for_promise(mirror, preemptor);
}

/// A preemption waits for the evictions that it counts on, unless those wait for it in turn. Then
/// they commit together.
bool Preemptions::commits_with_others(const std::string& preemptor,
                                      const Findings& findings) const {
  Keys reached = findings.at(preemptor).awaited;
  if (reached.empty()) return true;
  std::vector<std::string> open(std::from_range, reached);
  while (!open.empty()) {
    const auto other = findings.find(open.back());
    open.pop_back();
    if (other == findings.end()) return false;
    const Stage stage = all_.at(other->first).stage;
    if (stage == Stage::kAborted ||
        !core::is_committed(core::preemption_step(stage, other->second.condition).stage))
      return false;
    for (const std::string& each : other->second.awaited) {
      if (reached.insert(each).second) open.push_back(each);
    }
  }
  return reached.contains(preemptor);
}

void Preemptions::enter(Preemption& preemption, Stage stage, const Keys& guarded) {
  const bool was_committed = core::is_committed(std::exchange(preemption.stage, stage));
  if (core::is_committed(stage)) preemption.proposed_at = 0;
  for (auto& [key, may_stop] : preemption.victims) {
    const bool could_stop = may_stop && was_committed;
    may_stop = !being_spared_.contains(key) &&
               (stage == Stage::kStoppingAll ||
                (stage == Stage::kStoppingGuarded && guarded.contains(key)));
    if (!may_stop || could_stop) continue;
    if (Participant* actor = actor_of_(*losing_.at(key))) actor->note_verdict();
  }
}

void Preemptions::spare(const core::WorkloadState& gang, bool was_refused) {
  abort({gang.workload->key()}, was_refused ? kEvictionRefused : kGangStays);
}

Preemptions::Keys Preemptions::preemptors_awaiting(const Keys& gangs) const {
  Keys found;
  for (const auto& [key, preemptor] : preemptors_) {
    if (preemptor->promise &&
        std::ranges::any_of(preemptor->promise->waits_for,
                            [&](const std::string& each) { return gangs.contains(each); }))
      found.insert(key);
  }
  for (const std::string& key : gangs) {
    const auto gang = losing_.find(key);
    if (gang != losing_.end() && awaits(preemptor_key(*gang->second), key))
      found.insert(preemptor_key(*gang->second));
  }
  return found;
}

/// The scheduler takes all orders in one turn: the gangs keep their pods, each promise that counts
/// on one of them ends, and the other victims of those promises are spared too.
void Preemptions::abort(Keys spared, core::AbortCause cause) {
  if (spared.empty()) return;
  std::vector<core::Order> orders;
  Keys aborted;
  for (Keys added = spared; !added.empty(); cause = kGangStays) {
    for (const std::string& key : preemptors_awaiting(std::exchange(added, {}))) {
      if (!aborted.insert(key).second) continue;
      const core::WorkloadState& preemptor = *preemptors_.at(key);
      if (Participant* actor = preemptor.stored ? nullptr : actor_of_(preemptor))
        orders.emplace_back(actor->give_up_preemption(cause));
      if (all_.contains(key)) all_.at(key).stage = Stage::kAborted;
      for (const std::string& victim : revocable_victims(key)) {
        if (spared.insert(victim).second) added.insert(victim);
      }
    }
  }
  for (const std::string& key : spared) {
    Participant* actor = losing_.contains(key) ? actor_of_(*losing_.at(key)) : nullptr;
    if (auto order = actor == nullptr ? std::nullopt : actor->cancel_eviction()) {
      orders.push_back(*std::move(order));
      being_spared_[key] = losing_.at(key);
    }
  }
  if (orders.empty()) {
    // Only Workloads are concerned, and their actors wake this one when they can be taken back.
    for (const std::string& key : aborted) {
      if (all_.contains(key)) all_.at(key).stage = Stage::kProposed;
    }
    return;
  }
  shared_.feed.order(std::move(orders), std::nullopt,
                     calls_->in_actor([this, spared, aborted] { finish_abort(spared, aborted); }));
}

void Preemptions::finish_abort(const Keys& spared, const Keys& aborted) {
  Keys staying;
  for (const std::string& key : spared) {
    const auto sent = being_spared_.extract(key);
    if (!sent) continue;
    if (Participant* actor = actor_of_(*sent.mapped())) actor->note_verdict();
    if (!losing_.contains(key)) staying.insert(key);
  }
  for (const std::string& key : aborted) {
    if (const auto own = all_.find(key); own != all_.end() && own->second.stage == Stage::kAborted)
      std::tie(own->second.stage, own->second.proposed_at) = std::pair(Stage::kProposed, 0);
  }
  // The scheduler may have promised the room of those gangs while the orders were on their way.
  abort(std::move(staying), kGangStays);
  wake();
}

}  // namespace tessera::kubernetes
