// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/evictions.h"

#include <set>

namespace tessera::server {
namespace {

void evict(live::WorkloadStore& gangs, const std::string& key, core::EvictionReason reason) {
  if (gangs.find(key)->evicting) return;
  core::WorkloadState& evicted = gangs.edit(key);
  evicted.evicting = true;
  evicted.eviction = reason;
}

template <class Test>
void evict_if(live::WorkloadStore& gangs, core::EvictionReason reason, Test test) {
  for (const auto& [key, gang] : gangs.all()) {
    if (gang->admission && test(*gang)) evict(gangs, key, reason);
  }
}

}  // namespace

void evict_from_hosts(const std::unordered_set<topology::Symbol>& hosts,
                      live::WorkloadStore& gangs) {
  if (hosts.empty()) return;
  for (const std::string& key : gangs.on_hosts(hosts))
    evict(gangs, key, core::EvictionReason::kNodeFailures);
}

void evict_from_drained_queues(const core::Inventory& definitions, live::WorkloadStore& gangs) {
  std::set<std::string> cluster, local;
  for (const core::ClusterQueueRecord& each : definitions.cluster_queues) {
    if (each.stop == core::StopPolicy::kHoldAndDrain) cluster.insert(each.name);
  }
  for (const core::LocalQueueRecord& each : definitions.local_queues) {
    if (each.stop == core::StopPolicy::kHoldAndDrain)
      local.insert(each.namespace_name + "/" + each.name);
  }
  if (!cluster.empty())
    evict_if(gangs, core::EvictionReason::kClusterQueueStopped,
             [&](const core::WorkloadState& gang) {
               return cluster.contains(gang.admission->cluster_queue);
             });
  if (!local.empty())
    evict_if(gangs, core::EvictionReason::kLocalQueueStopped, [&](const core::WorkloadState& gang) {
      const core::Workload& workload = *gang.workload;
      return !workload.queue_is_kai &&
             local.contains(workload.namespace_name + "/" + workload.queue);
    });
}

}  // namespace tessera::server
