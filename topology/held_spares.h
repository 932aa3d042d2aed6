// SPDX-License-Identifier: Apache-2.0
// Whether any level of the topologies keeps idle hosts (`sparePolicy: Hold`).
#pragma once

#include <algorithm>
#include <span>

#include "topology/domain_tree.h"

namespace tessera::topology {

inline bool holds_spares(std::span<const TopologySpec> topologies) {
  const auto holds = [](const TopologyLevel& level) {
    return level.spares > 0 && level.spare_policy == SparePolicy::kHold;
  };
  return std::any_of(topologies.begin(), topologies.end(), [&](const TopologySpec& topology) {
    return std::any_of(topology.levels.begin(), topology.levels.end(), holds);
  });
}

}  // namespace tessera::topology
