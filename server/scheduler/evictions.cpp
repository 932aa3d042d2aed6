// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/evictions.h"

#include <set>

namespace tessera::server {
namespace {

void add_drained(const core::Inventory& definitions, const live::WorkloadStore& gangs,
                 Evictions& out) {
  std::set<std::string> cluster, local;
  for (const core::ClusterQueueRecord& each : definitions.cluster_queues) {
    if (each.stop == core::StopPolicy::kHoldAndDrain) cluster.insert(each.name);
  }
  for (const core::LocalQueueRecord& each : definitions.local_queues) {
    if (each.stop == core::StopPolicy::kHoldAndDrain)
      local.insert(each.namespace_name + "/" + each.name);
  }
  if (cluster.empty() && local.empty()) return;
  for (const auto& [key, gang] : gangs.all()) {
    if (!gang->admission) continue;
    const core::Workload& workload = *gang->workload;
    if (cluster.contains(gang->admission->cluster_queue)) {
      out.emplace(key, Eviction{core::EvictionReason::kClusterQueueStopped});
    } else if (!workload.queue_is_kai &&
               local.contains(workload.namespace_name + "/" + workload.queue)) {
      out.emplace(key, Eviction{core::EvictionReason::kLocalQueueStopped});
    }
  }
}

}  // namespace

Evictions evictions_for(const live::ClusterChanges& changes, live::WorkloadStore& gangs,
                        bool replaces) {
  Evictions out;
  if (!replaces && !changes.lost_hosts.empty()) {
    for (const std::string& key : gangs.on_hosts(changes.lost_hosts))
      out.emplace(key, Eviction{core::EvictionReason::kNodeFailures});
  }
  if (changes.definitions) add_drained(*changes.definitions->definitions, gangs, out);
  // In a cluster, Kueue evicts its Workloads for these reasons.
  if (gangs.awaits_orders())
    std::erase_if(out, [&](const auto& each) { return gangs.find(each.first)->stored; });
  return out;
}

}  // namespace tessera::server
