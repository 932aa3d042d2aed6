// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/holders.h"

#include "model/surplus.h"
#include "model/wants_more.h"

namespace tessera::core {

void Holders::note(const Admitted& admitted, const Held& held) {
  forget(admitted.gang);
  const std::optional<QuotaNode> queue = ledger_.queue(admitted.admission->cluster_queue);
  if (!queue) return;
  Holder holder{admitted.workload->priority, admitted.since, admitted.gpus(), admitted, *queue};
  for (const PodSetAssignment& pod_set : admitted.admission->pod_sets) {
    for (const auto& [resource, flavor] : pod_set.flavors) {
      if (const auto column = ledger_.column(*queue, flavor, resource))
        holder.columns.push_back(*column);
    }
  }
  holder.surplus = surplus_of(*admitted.workload, *admitted.admission).pods();
  if (holder.surplus > 0) ++with_surplus_;
  holder.protection = admitted.workload->status.protection;
  holder.is_empty = admitted.workload->status.is_empty;
  holder.is_base = admitted.workload->is_base_gang();
  holder.held = &held;
  const std::string& uid = admitted.workload->uid;
  for (std::size_t i = 0; i < sizeof holder.uid_start; ++i) {
    std::uint64_t& word = holder.uid_start[i / sizeof(std::uint64_t)];
    word = word << 8U | (i < uid.size() ? static_cast<std::uint8_t>(uid[i]) : 0U);
  }
  holder.counted = held.quota;
  count_quota(holder, 1);
  count_guaranteed(holder, 1);
  count_missing(holder, 1);
  by_gang_[admitted.gang] = by_queue_[*queue].insert(std::move(holder)).first;
}

void Holders::forget(GangId gang) {
  const auto known = by_gang_.extract(gang);
  if (!known) return;
  if (known.mapped()->surplus > 0) --with_surplus_;
  count_quota(*known.mapped(), -1);
  count_guaranteed(*known.mapped(), -1);
  count_missing(*known.mapped(), -1);
  by_queue_.at(known.mapped()->queue).erase(known.mapped());
}

void Holders::count_quota(const Holder& holder, std::int64_t sign) {
  for (const Held::Quota& part : holder.counted) {
    const auto sum = quota_.try_emplace({holder.queue, holder.priority, part.column}).first;
    // A sum that has overflowed stays at the maximum, since it only serves as an upper bound.
    if (sum->second < INT64_MAX)
      sum->second = topology::saturating_add(sum->second, sign * part.amount);
    if (sum->second == 0) quota_.erase(sum);
  }
}

QuotaUse Holders::quota_up_to(QuotaNode queue, std::int64_t priority) const {
  QuotaUse all;
  const auto end = quota_.upper_bound({queue, priority, QuotaColumn{UINT32_MAX}});
  for (auto each = quota_.lower_bound({queue, INT64_MIN, {}}); each != end; ++each) {
    std::int64_t& sum = all[std::get<QuotaColumn>(each->first)];
    sum = topology::saturating_add(sum, each->second);
  }
  return all;
}

void Holders::count_guaranteed(const Holder& holder, std::int64_t sign) {
  if (!ledger_.is_kai(holder.queue) || holder.admitted.workload->is_preemptible()) return;
  for (std::optional<QuotaNode> at = holder.queue; at; at = ledger_.parent(*at)) {
    for (const PodSetAssignment& pod_set : holder.admitted.admission->pod_sets)
      guaranteed_[*at].add(pod_set.usage.times(sign));
  }
}

void Holders::count_missing(const Holder& holder, std::int64_t sign) {
  const Workload& workload = *holder.admitted.workload;
  const Admission& held = *holder.admitted.admission;
  if (!ledger_.is_kai(holder.queue) || !workload.held_by.empty() || !wants_more(workload, held))
    return;
  const std::vector<std::int64_t> pods = missing_pods(workload.gang, held);
  for (std::size_t p = 0; p < pods.size(); ++p)
    missing_[holder.queue].add(workload.quota_requests[p].times(sign * pods[p]));
}

const std::set<Holder>& Holders::of(QuotaNode queue) const {
  static const std::set<Holder> kNobody;
  const auto at = by_queue_.find(queue);
  return at == by_queue_.end() ? kNobody : at->second;
}

KaiAmounts Holders::guaranteed(QuotaNode queue) const {
  const auto at = guaranteed_.find(queue);
  return at == guaranteed_.end() ? KaiAmounts{} : kai_amounts(at->second);
}

}  // namespace tessera::core
