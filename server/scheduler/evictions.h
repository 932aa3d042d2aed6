// SPDX-License-Identifier: Apache-2.0
// Evictions that follow from objects, not from the engine. Called by Scheduler within a turn.
#pragma once

#include <unordered_set>

#include "model/inventory.h"
#include "server/objects/gang_book.h"

namespace tessera::actors {

/// By the names in the admissions: an engine knows only the nodes of its flavors.
void evict_from_hosts(const std::unordered_set<topology::Symbol>& hosts, live::GangBook& gangs);
/// stopPolicy HoldAndDrain, of a ClusterQueue or a LocalQueue.
void evict_from_drained_queues(const core::Inventory& definitions, live::GangBook& gangs);

}  // namespace tessera::actors
