// SPDX-License-Identifier: Apache-2.0
// Holders: the admitted gangs of each queue, in the order in which they are evicted.
//
// Part of ClusterCache, which makes it on first use.
#pragma once

#include <array>
#include <map>
#include <set>
#include <unordered_map>
#include <vector>

#include "actors/cache/held.h"
#include "actors/quota/kai_shares.h"
#include "model/admitted.h"

namespace tessera::core {

struct Holder {
  std::int64_t priority = 0, since = 0, gpus = 0;
  Admitted admitted;
  QuotaNode queue{};
  std::vector<QuotaColumn> columns = {};  // that its admission names, whatever the amount
  std::int64_t surplus = 0;               // pods beyond its minimum

  Protection protection = Protection::kNone;
  bool is_empty = false;  // None of its pods has started.
  bool is_base = false;   // Other gangs cannot start without it.
  const Held* held = nullptr;
  /// The first bytes of its uid decide most ties, without a cache miss.
  std::array<std::uint64_t, 4> uid_start = {};
  std::vector<Held::Quota> counted = {};  // This is its part of Holders::quota_up_to().

  /// The lower priority first, then the later admission.
  bool operator<(const Holder& other) const {
    if (priority != other.priority) return priority < other.priority;
    if (since != other.since) return since > other.since;
    if (uid_start != other.uid_start) return uid_start < other.uid_start;
    return std::tie(admitted.workload->uid, admitted.gang) <
           std::tie(other.admitted.workload->uid, other.admitted.gang);
  }
};

class Holders {
 public:
  /// The ledger outlives this.
  explicit Holders(const Ledger& ledger) : ledger_(ledger) {}

  /// In place of what the gang held before. `held` stays valid until the gang is forgotten.
  void note(const Admitted& admitted, const Held& held);
  void forget(GangId gang);

  const std::set<Holder>& of(QuotaNode queue) const;
  const Holder& at(GangId gang) const { return *by_gang_.at(gang); }
  /// Returns the quota that the gangs of a queue hold whose priority is at most this.
  QuotaUse quota_up_to(QuotaNode queue, std::int64_t priority) const;
  bool any_has_surplus() const { return with_surplus_ > 0; }
  /// What gangs that are not preemptible hold at or below a KAI Queue.
  KaiAmounts guaranteed(QuotaNode queue) const;
  /// Returns what the admitted gangs of each KAI Queue ask for beyond what they hold.
  const std::map<QuotaNode, Amounts>& missing() const { return missing_; }

 private:
  void count_quota(const Holder& holder, std::int64_t sign);
  void count_missing(const Holder& holder, std::int64_t sign);
  void count_guaranteed(const Holder& holder, std::int64_t sign);

  const Ledger& ledger_;
  std::unordered_map<QuotaNode, std::set<Holder>> by_queue_;
  std::unordered_map<GangId, std::set<Holder>::const_iterator> by_gang_;
  std::map<std::tuple<QuotaNode, std::int64_t, QuotaColumn>, std::int64_t>
      quota_;  // The second is a priority.
  std::unordered_map<QuotaNode, Amounts> guaranteed_;
  std::map<QuotaNode, Amounts> missing_;
  std::size_t with_surplus_ = 0;
};

}  // namespace tessera::core
