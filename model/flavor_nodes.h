// SPDX-License-Identifier: Apache-2.0
// The nodes of a flavor: whether they are ordered on demand, and why it has none.
#pragma once

#include <span>
#include <string>

#include "model/inventory.h"

namespace tessera::core {

/// Returns true if a queue has a check that requests nodes for this flavor.
bool is_provisioned(const Inventory& inventory, const std::string& flavor);

/// Returns a clause such as "no node has the label pool=GPU of flavor gb200". It is empty if some
/// node has the flavor's labels and those of all levels. `topology` may be null.
std::string why_no_node_is_in(const FlavorRecord& flavor, const topology::TopologySpec* topology,
                              std::span<const topology::NodeRecord> nodes);

}  // namespace tessera::core
