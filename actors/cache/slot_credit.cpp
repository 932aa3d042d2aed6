// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/slot_credit.h"

#include "model/slots.h"

namespace tessera::core {

void SlotCredit::add(const Cluster& cluster, const Workload& workload, const Admission& admission,
                     std::span<const PodRecord* const> pods,
                     std::span<const PodRecord* const> strays) {
  std::unordered_map<std::string_view, Symbol> host_of_node;
  std::unordered_map<Symbol, Amounts> quota_by_host;
  for (const PodRecord* pod : strays) {
    const auto node = pod->charge ? cluster.find_node(pod->node.view()) : std::nullopt;
    if (!node) continue;
    const Symbol host = cluster.nodes()[topology::index(*node)].hostname();
    by_stray_.try_emplace(pod);
    host_of_node.emplace(pod->node.view(), host);
    quota_by_host.try_emplace(host);
  }
  if (quota_by_host.empty()) return;
  for (const Slot& slot : slots_of(with_all_runs(workload, {}, admission))) {
    const auto quota = quota_by_host.find(slot.host);
    if (quota == quota_by_host.end()) continue;
    quota->second.add(slot.charged->quota);
    quota->second.add({{topology::pods_resource(), 1}});
  }
  std::unordered_map<std::string_view, Amounts> left_by_node;
  for (const auto& [node, host] : host_of_node) left_by_node[node] = quota_by_host.at(host);
  for (const bool is_stray : {false, true}) {
    for (const PodRecord* pod : pods) {
      const auto left = left_by_node.find(pod->node.view());
      if (left == left_by_node.end() || by_stray_.contains(pod) != is_stray) continue;
      if (is_stray) by_stray_[pod] = left->second;
      if (pod->terminating && !pod->charge) continue;  // It was left behind, and uses no quota.
      // A pod that another scheduler has started does not say how much quota it uses.
      left->second = pod->charge ? excess_over(left->second, pod->charge->quota) : Amounts();
    }
  }
}

Amounts SlotCredit::of(const PodRecord& pod) const {
  const auto found = by_stray_.find(&pod);
  return found == by_stray_.end() ? Amounts() : found->second;
}

}  // namespace tessera::core
