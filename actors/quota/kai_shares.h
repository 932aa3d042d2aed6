// SPDX-License-Identifier: Apache-2.0
// KaiShares: how KAI divides a cluster among its queues. Each queue gets what it deserves, as far
// as it asks for that, and then a part of the rest by priority and weight. Its children divide
// that.
//
// A value, made from the usage and the requests of one moment. Whole units throughout.
#pragma once

#include <array>
#include <span>
#include <vector>

#include "actors/quota/ledger.h"

namespace tessera::core {

/// Of cpu, memory and GPUs.
using KaiAmounts = std::array<std::int64_t, 3>;
KaiAmounts kai_amounts(const topology::Amounts& amounts);

class KaiShares {
 public:
  /// The first two outlive this, and the ledger was made of these records. `waiting` is what the
  /// waiting gangs of each leaf ask for.
  KaiShares(const Ledger& ledger, std::span<const KaiQueueRecord> records, const KaiAmounts& total,
            const std::map<QuotaNode, KaiAmounts>& waiting);

  const KaiQueueRecord& record(QuotaNode node) const { return records_[position(node)]; }
  const KaiAmounts& fair(QuotaNode node) const { return fair_[position(node)]; }
  KaiAmounts deserved(QuotaNode node) const;
  /// What it may keep: the larger of the last two, within its limit.
  KaiAmounts allocatable(QuotaNode node) const;
  /// As the ledger has it now, with `more` added.
  KaiAmounts allocated(QuotaNode node, const KaiAmounts& more = {}) const;
  KaiAmounts amounts_of(const QuotaUse& use) const;
  QuotaColumn column(std::size_t resource) const { return columns_.at(resource); }
  /// The queues without a parent.
  std::span<const QuotaNode> tops() const { return tops_; }

 private:
  std::size_t position(QuotaNode node) const {
    return static_cast<std::size_t>(node) + records_.size() - ledger_.node_count();
  }
  void divide(std::span<const QuotaNode> queues, std::size_t resource, std::int64_t total);
  std::int64_t divide_by_weight(std::span<const QuotaNode> queues, std::size_t resource,
                                std::int64_t left, std::vector<QuotaNode>& by_remainder);

  const Ledger& ledger_;
  std::span<const KaiQueueRecord> records_;
  std::array<QuotaColumn, 3> columns_{};
  std::vector<QuotaNode> tops_;
  std::vector<KaiAmounts> wanted_, fair_;  // by position; the first is within the limit
};

/// True if `a` has more than `b` of some resource.
inline bool exceeds(const KaiAmounts& a, const KaiAmounts& b) {
  return a[0] > b[0] || a[1] > b[1] || a[2] > b[2];
}

}  // namespace tessera::core
