// SPDX-License-Identifier: Apache-2.0
// Decides whether a workload must wait because a part of its queue's definition cannot be listed.
// Without this, an unreadable queue would count as no queue, and so as no quota. Pure.
#pragma once

#include <set>
#include <string>

#include "model/inventory.h"
#include "server/objects/api_kind.h"

namespace tessera::live {

/// Returns true for queues, and for the cohorts, checks, flavors and topologies that they name.
bool defines_queues(const ApiKind& kind);

/// Returns a text for Workload::held_by, or an empty one if nothing is missing. `read` holds the
/// definitions as they were read, and `unreadable` holds names as ApiKind::resource() gives them.
std::string unreadable_queue(const core::Workload& workload, const core::Inventory& read,
                             const std::set<std::string>& unreadable);

}  // namespace tessera::live
