// SPDX-License-Identifier: Apache-2.0
// In a derived topology, a node is closed only to the pods that need a level whose label it lacks.
// These functions say which levels those are. Other topologies leave such nodes out of their trees.
#pragma once

#include "solver/gang/gang.h"
#include "topology/domain_tree.h"

namespace tessera::solver {

/// It has one bit for each level above the host.
using LevelMask = std::uint32_t;

/// Returns the last level above the host. Only an open tree has nodes without its label.
inline LevelMask finest_level(const topology::TopologySpec& topology) {
  return (LevelMask{1} << topology.levels.size()) >> 2;
}

/// Both return 0 unless the topology is derived.
LevelMask needed_levels(const topology::TopologySpec& topology, const PodSet& pods);
LevelMask needed_levels(const topology::TopologySpec& topology, const GangGroup& group);

/// Returns true if the pod set of a flat gang is placed in the tree that has all nodes.
inline bool uses_open_tree(const topology::TopologySpec& topology, const PodSet& pods) {
  return topology.derived ? (needed_levels(topology, pods) & finest_level(topology)) == 0
                          : !pods.topology.explicit_request();
}

}  // namespace tessera::solver
