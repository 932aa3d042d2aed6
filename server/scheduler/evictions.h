// SPDX-License-Identifier: Apache-2.0
// Evictions that follow from objects, not from the engine. Called by Scheduler within a turn.
#pragma once

#include <unordered_set>

#include "model/inventory.h"
#include "server/objects/workload_store.h"

namespace tessera::server {

/// By the names in the admissions: an engine knows only the nodes of its flavors.
void evict_from_hosts(const std::unordered_set<topology::Symbol>& hosts,
                      live::WorkloadStore& gangs);
/// stopPolicy HoldAndDrain, of a ClusterQueue or a LocalQueue.
void evict_from_drained_queues(const core::Inventory& definitions, live::WorkloadStore& gangs);

}  // namespace tessera::server
