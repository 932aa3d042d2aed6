// SPDX-License-Identifier: Apache-2.0
// Spares: the hosts that stay idle under `sparePolicy: Hold`.
//
// Part of ClusterUsage, which tells it of every change. Always: a domain holds its last idle,
// healthy hosts, as many as it has spares less its broken hosts on which no gang has a slot. That
// follows from the state alone, so a restart holds the same hosts. Held hosts are closed in the
// capacity (topology/closed_cells.h). Void when the labels of a node change.
#pragma once

#include <span>
#include <vector>

#include "actors/cache/held.h"
#include "actors/capacity/cluster.h"

namespace tessera::core {

class Spares {
 public:
  Spares() = default;
  /// Holds the spares of all domains. The cluster outlives this.
  Spares(const Cluster& cluster, std::span<const topology::TopologySpec> topologies,
         topology::Capacity& capacity);

  bool any() const { return !levels_.empty(); }
  /// The use or the health of the node has changed.
  void follow(topology::NodeId node, topology::Capacity& capacity);
  /// Opens the spares of the node's domains for a replacement, until the next follow() there.
  void open(topology::NodeId node, topology::Capacity& capacity);
  /// These pods came or went.
  void follow(std::span<const Held::Pods> pods, topology::Capacity& capacity);

 private:
  struct Level {
    const topology::TopologySpec* topology;
    int level;
    std::vector<bool> held;  // by host
  };

  void hold(Level& level, std::uint32_t domain, topology::Capacity& capacity, bool none = false);

  const Cluster* cluster_ = nullptr;
  std::vector<Level> levels_;
};

}  // namespace tessera::core
