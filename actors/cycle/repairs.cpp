// SPDX-License-Identifier: Apache-2.0
#include "actors/cycle/repairs.h"

#include <algorithm>

#include "actors/queues/window.h"

namespace tessera::core {
namespace {

std::vector<std::string> causes_of(const Replacement& failure) {
  std::vector<std::string> causes;
  if (!failure.rejection || !failure.rejection->refusal) return causes;
  for (const solver::CauseCount& each : failure.rejection->refusal->causes)
    causes.push_back(each.detail);
  return causes;
}

}  // namespace

void Repairs::ask(Replace asked, std::int64_t since) {
  Open& open = open_[asked.gang];
  if (!open.hosts.empty()) since = open.since;
  open = {.hosts = std::move(asked.hosts), .terms = std::move(asked.terms), .since = since};
}

std::int64_t Repairs::limit_of(const Open& open) const {
  if (max_wait_ == 0 || open.hosts.empty() || open.since == INT64_MIN) return INT64_MAX;
  return topology::saturating_add(open.since, max_wait_);
}

void Repairs::wake() {
  for (auto& [gang, open] : open_) open.due = true;
}

std::vector<Replace> Repairs::take_due(const GangTable& gangs) {
  std::erase_if(open_, [&](const auto& each) {
    const Gang* gang = gangs.find(each.first);
    return gang == nullptr || !gang->live();
  });
  std::vector<std::pair<QueueOrder, GangId>> order;
  for (auto& [id, open] : open_) {
    const Gang& gang = *gangs.find(id);
    if (gang.phase == GangPhase::kEvicting) continue;  // The eviction may still be cancelled.
    if (open.since == INT64_MIN) open.since = gangs.now();
    open.due = open.due || std::min(limit_of(open), open.retry_at) <= gangs.now();
    if (open.not_before > gangs.now() || !std::exchange(open.due, false)) continue;
    order.push_back({{gang.evicted_at.value_or(gang.workload->created), gang.workload.get()}, id});
  }
  std::stable_sort(order.begin(), order.end(),
                   [](const auto& a, const auto& b) { return plans_before(a.first, b.first); });
  std::vector<Replace> due;
  due.reserve(order.size());
  for (const auto& [place, id] : order)
    due.push_back({id, open_.at(id).hosts, nullptr, open_.at(id).terms});
  return due;
}

bool Repairs::note(const Replacement& result, std::int64_t now) {
  constexpr std::int64_t kFirstPause = 1'000'000'000, kLongestPause = 30 * kFirstPause;
  constexpr int kMostDoublings = 5;
  if (result.result != Replacement::Result::kFailed || result.evicts) {
    if (result.admission && result.admission->has_open_slots()) {
      open_.at(result.gang).failures = 0;
    } else {
      forget(result.gang);
    }
    return true;
  }
  Open& open = open_.at(result.gang);
  if (open.hosts.empty() && now != INT64_MIN)
    open.not_before = now + std::min(kLongestPause, kFirstPause << open.failures);
  // A second pass often fails first without nodes, and then because of those that have joined.
  std::vector<std::string> causes = open.hosts.empty() ? causes_of(result) : open.causes;
  const bool first =
      open.failures == 0 || open.will_preempt != result.will_preempt || open.causes != causes;
  open.causes = std::move(causes);
  open.will_preempt = result.will_preempt;
  open.retry_at = result.retry_at;
  open.failures = std::min(open.failures + 1, kMostDoublings);
  return first;
}

std::int64_t Repairs::next_deadline(std::int64_t now) const {
  std::int64_t next = INT64_MAX;
  for (const auto& [gang, open] : open_) {
    if (limit_of(open) > now) next = std::min(next, limit_of(open));
    if (open.retry_at > now) next = std::min(next, open.retry_at);
    if (open.due && open.not_before > now) next = std::min(next, open.not_before);
  }
  return next;
}

}  // namespace tessera::core
