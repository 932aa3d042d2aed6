// SPDX-License-Identifier: Apache-2.0
#include "actors/quota/kai_shares.h"

#include <algorithm>

namespace tessera::core {
namespace {

constexpr std::array kKaiMembers = {&KaiQueueRecord::cpu, &KaiQueueRecord::memory,
                                    &KaiQueueRecord::gpu};

const std::array<Symbol, 3>& kai_resources() {
  static const std::array kAll = {topology::cpu_resource(), Symbol("memory"),
                                  topology::gpu_resource()};
  return kAll;
}

}  // namespace

KaiAmounts kai_amounts(const topology::Amounts& amounts) {
  const auto& names = kai_resources();
  return {amounts.get(names[0]), amounts.get(names[1]), amounts.get(names[2])};
}

KaiShares::KaiShares(const Ledger& ledger, std::span<const KaiQueueRecord> records,
                     const KaiAmounts& total, const std::map<QuotaNode, KaiAmounts>& waiting)
    : ledger_(ledger), records_(records), wanted_(records.size()), fair_(records.size()) {
  if (records.empty()) return;
  const std::uint32_t first = ledger.node_count() - static_cast<std::uint32_t>(records.size());
  for (std::size_t r = 0; r < columns_.size(); ++r)
    columns_.at(r) = *ledger.column(QuotaNode{first}, {}, kai_resources().at(r));
  for (const auto& [leaf, asked] : waiting) {
    for (std::optional<QuotaNode> at = leaf; at; at = ledger.parent(*at)) {
      KaiAmounts& sum = wanted_[position(*at)];
      std::transform(sum.begin(), sum.end(), asked.begin(), sum.begin(), topology::saturating_add);
    }
  }
  for (std::uint32_t n = first; n < ledger.node_count(); ++n) {
    const QuotaNode node{n};
    if (!ledger.has_parent(node)) tops_.push_back(node);
    KaiAmounts& wanted = wanted_[position(node)];
    wanted = allocated(node, wanted);
    for (std::size_t r = 0; r < wanted.size(); ++r)
      wanted.at(r) = std::min(wanted.at(r), (record(node).*kKaiMembers.at(r)).limit);
  }
  for (std::size_t r = 0; r < total.size(); ++r) divide(tops_, r, total.at(r));
  std::vector<QuotaNode> downwards = tops_;
  for (std::size_t i = 0; i < downwards.size(); ++i) {
    const std::span<const QuotaNode> below = ledger.children(downwards[i]);
    for (std::size_t r = 0; r < total.size(); ++r) divide(below, r, fair(downwards[i]).at(r));
    downwards.insert(downwards.end(), below.begin(), below.end());
  }
}

void KaiShares::divide(std::span<const QuotaNode> queues, std::size_t r, std::int64_t total) {
  std::int64_t left = total;
  std::map<std::int64_t, std::vector<QuotaNode>, std::greater<>> by_priority;
  for (const QuotaNode queue : queues) {
    const std::int64_t deserves = deserved(queue).at(r);
    const std::int64_t given = fair_[position(queue)].at(r) = std::min(
        deserves == topology::kUnlimited ? total : deserves, wanted_[position(queue)].at(r));
    left = std::max<std::int64_t>(0, left - given);
    by_priority[record(queue).priority].push_back(queue);
  }
  std::vector<QuotaNode> by_remainder;
  for (const auto& [priority, equals] : by_priority)
    left = divide_by_weight(equals, r, left, by_remainder);
  for (const QuotaNode queue : by_remainder) {
    if (left-- > 0) ++fair_[position(queue)].at(r);
  }
}

/// Returns what is left. Appends the queues whose part was rounded down, the largest loss first.
std::int64_t KaiShares::divide_by_weight(std::span<const QuotaNode> queues, std::size_t r,
                                         std::int64_t left, std::vector<QuotaNode>& by_remainder) {
  __extension__ using Wide = __int128;
  const auto lacks = [&](QuotaNode q) { return wanted_[position(q)].at(r) - fair(q).at(r); };
  const auto weight = [&](QuotaNode q) {
    return lacks(q) > 0 ? (record(q).*kKaiMembers.at(r)).over_quota_weight : 0;
  };
  std::vector<std::pair<Wide, QuotaNode>> rounded;
  for (bool satisfied = true; satisfied && left > 0;) {
    satisfied = false;
    rounded.clear();
    Wide weights = 0;
    for (const QuotaNode queue : queues) weights += weight(queue);
    const Wide amount = left;
    for (const QuotaNode queue : queues) {
      if (weight(queue) == 0) continue;
      const Wide part = amount * weight(queue);
      const std::int64_t given = std::min(lacks(queue), static_cast<std::int64_t>(part / weights));
      fair_[position(queue)].at(r) += given;
      left -= given;
      satisfied = satisfied || lacks(queue) == 0;
      if (lacks(queue) > 0 && part % weights > 0) rounded.emplace_back(-(part % weights), queue);
    }
  }
  std::sort(rounded.begin(), rounded.end());
  for (const auto& [loss, queue] : rounded) by_remainder.push_back(queue);
  return left;
}

KaiAmounts KaiShares::deserved(QuotaNode node) const {
  const KaiQueueRecord& own = record(node);
  return {own.cpu.deserved, own.memory.deserved, own.gpu.deserved};
}

KaiAmounts KaiShares::allocatable(QuotaNode node) const {
  KaiAmounts out{};
  for (std::size_t r = 0; r < out.size(); ++r) {
    const KaiQuota& quota = record(node).*kKaiMembers.at(r);
    out.at(r) = std::min(quota.limit, std::max(quota.deserved, fair(node).at(r)));
  }
  return out;
}

KaiAmounts KaiShares::allocated(QuotaNode node, const KaiAmounts& more) const {
  KaiAmounts out{};
  for (std::size_t r = 0; r < out.size(); ++r)
    out.at(r) = topology::saturating_add(ledger_.usage(node, columns_.at(r)), more.at(r));
  return out;
}

KaiAmounts KaiShares::amounts_of(const QuotaUse& use) const {
  KaiAmounts out{};
  for (std::size_t r = 0; r < out.size(); ++r) {
    if (const auto at = use.find(columns_.at(r)); at != use.end()) out.at(r) = at->second;
  }
  return out;
}

}  // namespace tessera::core
