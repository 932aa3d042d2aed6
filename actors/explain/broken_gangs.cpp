// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/broken_gangs.h"

#include <unordered_map>

namespace tessera::core {

std::int64_t BrokenGang::pods() const {
  std::int64_t sum = 0;
  for (const BrokenHost& host : hosts) sum += host.pods;
  return sum;
}

std::vector<BrokenGang> broken_gangs(const Inventory& inventory, std::optional<std::size_t> only) {
  std::vector<BrokenGang> gangs;
  std::unordered_map<Symbol, const topology::NodeRecord*> nodes;  // of the hosts of these gangs
  const std::size_t end = only ? *only + 1 : inventory.workloads.size();
  for (std::size_t i = only.value_or(0); i < end && !inventory.nodes.empty(); ++i) {
    const WorkloadStatus& status = inventory.workloads[i].status;
    if (!status.admission || status.finished || status.evicted) continue;
    gangs.push_back({i, {}});
    for (const PodSetAssignment& pod_set : status.admission->pod_sets) {
      for (const DomainList::Domain domain : pod_set.domains) nodes[domain.values.back()];
    }
  }
  for (auto node = inventory.nodes.begin(); !nodes.empty() && node != inventory.nodes.end();
       ++node) {
    const auto at = nodes.find(node->hostname());
    if (at != nodes.end() && (at->second == nullptr || node->usable())) at->second = &*node;
  }
  for (BrokenGang& gang : gangs) {
    const Workload& workload = inventory.workloads[gang.workload];
    gang.hosts = broken_hosts(workload, *workload.status.admission, inventory.flavors,
                              [&](Symbol host) { return nodes.at(host); });
    // No file says since when such a taint is there.
    std::erase_if(gang.hosts, [](const BrokenHost& each) {
      return each.cause == BrokenHost::Cause::kTimedTaint;
    });
    for (BrokenHost& each : gang.hosts) {
      if (each.cause == BrokenHost::Cause::kNotReady) each.since = nodes[each.host]->unready_since;
    }
  }
  std::erase_if(gangs, [](const BrokenGang& gang) { return gang.hosts.empty(); });
  return gangs;
}

}  // namespace tessera::core
