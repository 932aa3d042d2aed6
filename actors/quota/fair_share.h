// SPDX-License-Identifier: Apache-2.0
// Share: how much a queue or cohort borrows, relative to what it could borrow and to its weight. It
// is Kueue's dominant resource share, as a fraction that is compared exactly.
#pragma once

#include <compare>
#include <unordered_map>

#include "actors/quota/ledger.h"

namespace tessera::core {

/// `used` / (`of` * `weight`), where `of` is above 0. With weight 0, any use is infinitely much.
struct Share {
  std::int64_t used = 0, of = 1, weight = 1;
  bool borrows = false;  // also if it can borrow none of that resource

  std::weak_ordering operator<=>(const Share& other) const;
  bool operator==(const Share& other) const { return std::is_eq(*this <=> other); }
};

class FairShares {
 public:
  /// The ledger outlives this. Its usage may change.
  explicit FairShares(const Ledger& ledger) : ledger_(ledger) {}
  Share of(QuotaNode node);

 private:
  const topology::Amounts& lendable(QuotaNode cohort);

  const Ledger& ledger_;
  std::unordered_map<QuotaNode, topology::Amounts> lendable_;
};

}  // namespace tessera::core
