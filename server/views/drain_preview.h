// SPDX-License-Identifier: Apache-2.0
// What a drain would do: the nodes that it names, and the effect on the gangs that have pods there.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "actors/engine/offline_scheduler.h"
#include "output/text/topology_census.h"
#include "server/api/api_error.h"

namespace tessera::server {

/// Positions in Inventory::nodes.
using DrainedNodes = std::set<std::size_t>;

/// Resolves objects of the forms NODE and LEVEL/DOMAIN. The error is 404 for an unknown name, and
/// 409 for a name that several domains have.
api::Answer<DrainedNodes> named_nodes(
    const core::LiveInventory& inventory, const std::vector<std::string>& objects,
    const std::function<const std::vector<output::Census>&()>& censuses);

/// Returns `kind: DrainPreview`. With `evict`, the engine replaces the pods on those nodes, so it
/// must not have followed any change before, and is of no use afterwards.
std::string drain_preview(const core::LiveInventory& inventory, core::OfflineScheduler& engine,
                          const DrainedNodes& nodes, bool evict);

}  // namespace tessera::server
