// SPDX-License-Identifier: Apache-2.0
// The gangs that a change of nodes or queues evicts. Called by Scheduler within a turn; the engine
// carries the evictions out.
#pragma once

#include <map>
#include <string>

#include "server/objects/cluster_objects.h"
#include "server/objects/workload_store.h"

namespace tessera::server {

struct Eviction {
  core::EvictionReason reason = core::EvictionReason::kRequested;
  std::int64_t requeue_at = INT64_MIN;
};
/// By the key of the gang.
using Evictions = std::map<std::string, Eviction>;

/// Gangs of queues with stopPolicy HoldAndDrain. Unless the engine `replaces` lost pods, also gangs
/// on deleted nodes.
Evictions evictions_for(const live::ClusterChanges& changes, live::WorkloadStore& gangs,
                        bool replaces);

}  // namespace tessera::server
