// SPDX-License-Identifier: Apache-2.0
// Finds the label that keeps every node out of a flavor.
#pragma once

#include <span>
#include <string>

#include "model/inventory.h"

namespace tessera::core {

/// Returns a clause such as "no node has the label pool=GPU of flavor gb200". It is empty if some
/// node has the flavor's labels and those of all levels. `topology` may be null.
std::string why_no_node_is_in(const FlavorRecord& flavor, const topology::TopologySpec* topology,
                              std::span<const topology::NodeRecord> nodes);

}  // namespace tessera::core
