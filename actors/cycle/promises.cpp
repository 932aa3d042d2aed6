// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/promises.h"

#include <algorithm>

#include "model/siblings.h"

namespace tessera::core {
namespace {

bool awaits(const PreemptionState::Promised& gang, const Workload& victim) {
  const std::vector<std::string>& keys = gang.promise->waits_for;
  return std::find(keys.begin(), keys.end(), victim.key()) != keys.end();
}

}  // namespace

std::shared_ptr<const PreemptionState> Promises::share() {
  shared_ = true;
  return state_;
}

PreemptionState& Promises::edit() {
  if (std::exchange(shared_, false)) state_ = std::make_shared<PreemptionState>(*state_);
  return *state_;
}

void Promises::give(GangId gang, std::shared_ptr<const Workload> workload,
                    std::shared_ptr<const Promise> promise) {
  lapsed_.erase(gang);
  followers_.erase(gang);
  edit().promises[gang] = {std::move(workload), std::move(promise)};
}

bool Promises::forget(GangId gang) { return has(gang) && edit().promises.erase(gang) > 0; }

void Promises::note_eviction(GangId victim, GangId preemptor,
                             std::shared_ptr<const Admission> shed) {
  edit().evicting.emplace(victim, preemptor);
  edit().shedding.erase(victim);
  if (shed) edit().shedding.emplace(victim, std::move(shed));
}

void Promises::adopt(const Admitted& held) {
  const WorkloadStatus& status = held.workload->status;
  if (status.evicted || status.shed) {
    note_eviction(held.gang, kNoGang, status.evicted ? nullptr : status.shed);
  } else if (status.protection == Protection::kFull) {
    stop_awaiting(*held.workload);
  }
}

void Promises::stop_awaiting(const Workload& victim) {
  for (auto& [gang, each] : edit().promises) {
    if (awaits(each, victim)) await_nobody(each);
  }
}

void Promises::await_nobody(PreemptionState::Promised& gang) {
  gang.promise = std::make_shared<Promise>(
      Promise{gang.promise->admission, {}, gang.promise->grows, gang.promise->repairs});
  wake();
}

void Promises::overtake_followers(const Gang& withdrawn, const GangTable& gangs) {
  for (const GangId id : followers_) {
    if (!has(id)) continue;
    const Gang& follower = *gangs.find(id);
    if (follower.queue == withdrawn.queue &&
        follower.workload->priority <= withdrawn.workload->priority)
      await_nobody(edit().promises.at(id));
  }
}

void Promises::end_eviction(GangId victim) {
  unconfirmed_.erase(victim);
  if (!state_->evicting.contains(victim)) return;
  edit().evicting.erase(victim);
  edit().shedding.erase(victim);
}

void Promises::confirm_evicted_siblings(const Workload& gang) {
  std::erase_if(unconfirmed_, [&](const auto& each) {
    const Workload& victim = *each.second.workload;
    const auto selects_victim = [&](const SiblingRule& rule) {
      return rule.is_required && reaches(rule, gang.namespace_name, victim.namespace_name) &&
             std::ranges::any_of(victim.gang.pod_sets, [&](const solver::PodSet& pods) {
               return selected_pods(rule, victim, pods, 1) > 0;
             });
    };
    const auto repels_gang = [&](const SiblingRule& rule) {
      return !repelled_pod_sets(rule, gang).empty();
    };
    return std::ranges::any_of(gang.sibling_rules, selects_victim) ||
           std::ranges::any_of(reversed_terms(victim), repels_gang);
  });
}

std::optional<std::pair<GangId, Gang>> Promises::cancel_needless_eviction() {
  const auto found = std::find_if(unconfirmed_.begin(), unconfirmed_.end(), [&](const auto& each) {
    const GangId preemptor = state_->evicting.at(each.first);
    return !has(preemptor) || !awaits(state_->promises.at(preemptor), *each.second.workload);
  });
  if (found == unconfirmed_.end()) return std::nullopt;
  std::pair<GangId, Gang> victim = *found;
  end_eviction(victim.first);
  forget(victim.first);
  stop_awaiting(*victim.second.workload);
  wake();
  return victim;
}

void Promises::end_evictions_for(GangId preemptor) {
  if (state_->evicting.empty()) return;
  PreemptionState& state = edit();
  std::erase_if(state.evicting, [&](const auto& each) {
    if (each.second != preemptor) return false;
    state.promises.erase(each.first);
    state.shedding.erase(each.first);
    return true;
  });
}

void Promises::note_repeat(GangId victim, GangId preemptor) {
  constexpr int kMostRepeats = 3;
  if (++repeats_[{victim, preemptor}] >= kMostRepeats) note_history(victim, preemptor);
}

void Promises::end_instant() {
  if (!repeats_.empty()) forget_history();
  repeats_.clear();
}

void Promises::forget_history() {
  if (!state_->history.empty()) edit().history.clear();
}

void Promises::note_lapse(GangId preemptor) {
  lapsed_.insert(preemptor);
  std::erase_if(lapsed_, [&](GangId gang) {
    return std::none_of(state_->history.begin(), state_->history.end(),
                        [&](const auto& each) { return each.second == gang; });
  });
}

void Promises::forget_lapses() {
  if (lapsed_.empty()) return;
  std::erase_if(edit().history, [&](const auto& each) { return lapsed_.contains(each.second); });
  lapsed_.clear();
}

void Promises::add_due(const GangTable& gangs, std::vector<Window>& windows) {
  if (!std::exchange(due_, false)) return;
  const auto first = std::ssize(windows);
  for (const auto& [id, promised] : state_->promises) {
    const Gang& gang = *gangs.find(id);
    if (gang.live() && !is_for_growth(id)) continue;
    Window& window = windows.emplace_back();
    window.queue = gang.queue;
    window.promised = true;
    window.items.push_back({id, gang.workload, 0, {}, gang.evicted_at, gang.live()});
    window.items.back().in_repair = gang.in_repair && !gang.live();
  }
  std::stable_sort(windows.begin() + first, windows.end(), [](const Window& a, const Window& b) {
    return plans_before(a.items[0].order(), b.items[0].order());
  });
}

}  // namespace tessera::core
