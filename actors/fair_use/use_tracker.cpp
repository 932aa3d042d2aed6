// SPDX-License-Identifier: Apache-2.0
#include "actors/fair_use/use_tracker.h"

#include <algorithm>
#include <unordered_set>
#include <utility>

namespace tessera::core {

UseTracker::UseTracker(const config::FairUse& settings, UseLedger past)
    : half_life_(settings.half_life),
      look_ahead_(settings.look_ahead),
      ledger_(std::move(past)),
      reported_event_(ledger_.last_event()) {
  for (const auto& [resource, weight] : settings.resource_weights)
    weights_.set(Symbol(resource), weight);
}

void UseTracker::define(std::shared_ptr<const Definitions> definitions, const Gangs& admitted,
                        std::int64_t now) {
  if (definitions == definitions_) return;
  for (const AccountId id : std::exchange(changed_, {})) changes_.push_back(*balances_[id].entry);
  queues_.clear();
  definitions_ = std::move(definitions);
  for (const PlanQueue* queue : definitions_->queues) queues_.emplace(queue->name, queue);
  accounts_ = accounts_of(*definitions_);
  balances_.assign(accounts_.size(), {});
  charges_.clear();
  for (const auto& each : admitted) charge(each.first, admitted);
  open_entries(now);
}

void UseTracker::replace(UseLedger ledger, std::int64_t now) {
  ledger_ = std::move(ledger);
  if (!definitions_) return;
  open_entries(now);
  settle(now);
}

UseEntry UseTracker::first_entry(const Account& account, std::int64_t now) const {
  UseEntry entry{.account = account.name, .since = now, .time = now};
  if (account.local_queue == nullptr) return entry;
  entry.use = in_ledger_unit(weighted(account.local_queue->consumed, 1));
  entry.time = std::clamp<std::int64_t>(account.local_queue->consumed_at, 0, now);
  return ledger_.at(entry, now);
}

void UseTracker::open_entries(std::int64_t now) {
  const std::optional<std::int64_t> resumed_at = ledger_.resume();
  const bool changes_all = resumed_at || ledger_.half_life() != half_life_;
  ledger_.expire(now);
  ledger_.set_half_life(half_life_, resumed_at.value_or(now));
  Wide largest = 0;
  for (AccountId id = 0; id < accounts_.size(); ++id) {
    const Account& account = accounts_[id];
    largest = std::max(largest, balances_[id].held);
    if (account.local_queue != nullptr && !ledger_.entries().contains(account.name))
      largest = std::max(largest, weighted(account.local_queue->consumed, 1));
  }
  fit_unit(largest);
  std::unordered_set<const UseEntry*> defined;
  unsettled_.clear();
  for (AccountId id = 0; id < accounts_.size(); ++id) {
    const Account& account = accounts_[id];
    const bool is_new = !ledger_.entries().contains(account.name);
    UseEntry& entry = ledger_.open(first_entry(account, now));
    const UseEntry before = entry;
    entry.weight = account.weight;
    entry.parent =
        account.parent == kNoAccount ? std::nullopt : std::optional(accounts_[account.parent].name);
    entry.is_deleted = false;
    defined.insert(balances_[id].entry = &entry);
    unsettled_.push_back(id);
    if (changes_all || is_new || entry != before) note_change(id);
  }
  for (const auto& [name, old] : ledger_.entries()) {
    if (defined.contains(&old) || (old.is_deleted && !changes_all)) continue;
    UseEntry& entry = ledger_.open(old);
    if (!entry.is_deleted) ledger_.hold(entry, 0, 0, now);
    entry.is_deleted = true;
    changes_.push_back(entry);
  }
  if (resumed_at) settle(*resumed_at);
}

UseTracker::Wide UseTracker::weighted(const Amounts& amounts, std::int64_t scale) const {
  Wide sum = 0;
  for (const auto& [resource, weight] : weights_)
    sum +=
        Wide{amounts.get(resource)} * weight * (resource == topology::cpu_resource() ? 1 : scale);
  return std::max<Wide>(sum / 1000, 0);
}

void UseTracker::fit_unit(Wide largest) {
  for (const auto& [name, entry] : ledger_.entries())
    largest = std::max(largest, Wide{std::max(entry.use, entry.held)} << ledger_.shift());
  std::int64_t shift = 0;
  while (shift < kMostUseShift && (largest >> shift) > INT64_MAX) ++shift;
  if (shift == ledger_.shift()) return;
  ledger_.set_shift(shift);
  changes_.clear();
  for (const auto& [name, entry] : ledger_.entries()) changes_.push_back(entry);
}

std::int64_t UseTracker::in_ledger_unit(Wide amount) const {
  return static_cast<std::int64_t>(std::clamp<Wide>(amount >> ledger_.shift(), 0, INT64_MAX));
}

void UseTracker::charge(GangId gang, const Gangs& admitted) {
  if (const auto old = charges_.extract(gang)) add(old.mapped(), -1);
  const auto found = admitted.find(gang);
  if (found == admitted.end()) return;
  const Admitted& held = found->second;
  const auto queue = queues_.find(held.admission->cluster_queue);
  if (queue == queues_.end()) return;
  Charge own{account_of(*definitions_, *queue->second,
                        definitions_->directory.local_queue(*held.workload, *queue->second))};
  for (const PodSetAssignment& each : held.admission->pod_sets) {
    own.held += weighted(each.usage, 1000);
    own.gpus = topology::saturating_add(own.gpus, each.usage.get(topology::gpu_resource()));
  }
  add(charges_[gang] = own, 1);
}

void UseTracker::add(const Charge& charge, int sign) {
  for (AccountId id = charge.account; id != kNoAccount; id = accounts_[id].parent) {
    Balance& balance = balances_[id];
    balance.held += charge.held * sign;
    balance.gpus += Wide{charge.gpus} * sign;
    if (!balance.is_unsettled) unsettled_.push_back(id);
    balance.is_unsettled = true;
  }
}

void UseTracker::settle(std::int64_t now) {
  Wide largest = 0;
  for (const AccountId id : unsettled_) largest = std::max(largest, balances_[id].held);
  if ((largest >> ledger_.shift()) > INT64_MAX) fit_unit(largest);
  for (const AccountId id : unsettled_) {
    Balance& balance = balances_[id];
    balance.is_unsettled = false;
    const std::int64_t held = in_ledger_unit(balance.held);
    const auto gpus = static_cast<std::int64_t>(std::clamp<Wide>(balance.gpus, 0, INT64_MAX));
    if (held == balance.entry->held && gpus == balance.entry->gpus) continue;
    ledger_.hold(*balance.entry, held, gpus, now);
    note_change(id);
  }
  unsettled_.clear();
}

void UseTracker::note_change(AccountId account) {
  if (!balances_[account].is_changed) changed_.push_back(account);
  balances_[account].is_changed = true;
}

std::optional<UseRecord> UseTracker::take_changes() {
  if (changed_.empty() && changes_.empty() && reported_event_ == ledger_.last_event())
    return std::nullopt;
  reported_event_ = ledger_.last_event();
  UseRecord out{half_life_, reported_event_, 0, std::exchange(changes_, {})};
  out.shift = ledger_.shift();
  out.entries.reserve(out.entries.size() + changed_.size());
  for (const AccountId id : changed_) {
    balances_[id].is_changed = false;
    out.entries.push_back(*balances_[id].entry);
  }
  changed_.clear();
  return out;
}

std::int64_t UseTracker::use_of(AccountId account) const {
  return ledger_.use_at(*balances_[account].entry,
                        topology::saturating_add(ledger_.last_event(), look_ahead_));
}

}  // namespace tessera::core
