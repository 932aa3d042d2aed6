// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/spares.h"

#include <algorithm>

#include "topology/closed_cells.h"

namespace tessera::core {

Spares::Spares(const Cluster& cluster, std::span<const topology::TopologySpec> topologies,
               topology::Capacity& capacity)
    : cluster_(&cluster) {
  for (const topology::TopologySpec& topology : topologies) {
    for (int l = 0; l < std::ssize(topology.levels); ++l) {
      const topology::TopologyLevel& level = topology.levels[static_cast<std::size_t>(l)];
      if (level.spares == 0 || level.spare_policy != topology::SparePolicy::kHold) continue;
      levels_.push_back({&topology, l, std::vector<bool>(cluster.nodes().size(), false)});
      const std::size_t domains = cluster.tree_hosts().runs(topology).level(l).size();
      for (std::uint32_t d = 0; d < domains; ++d) hold(levels_.back(), d, capacity);
    }
  }
}

void Spares::follow(topology::NodeId node, topology::Capacity& capacity) {
  for (Level& level : levels_) {
    hold(level,
         cluster_->tree_hosts().runs(*level.topology).domain_of(level.level, topology::index(node)),
         capacity);
  }
}

void Spares::follow(std::span<const Held::Pods> pods, topology::Capacity& capacity) {
  for (Level& level : levels_) {
    const topology::DomainRuns& runs = cluster_->tree_hosts().runs(*level.topology);
    std::set<std::uint32_t> domains;
    for (const Held::Pods& part : pods) {
      for (const topology::NodeId node : capacity.cells().nodes(part.cell))
        domains.insert(runs.domain_of(level.level, topology::index(node)));
    }
    for (const std::uint32_t domain : domains) hold(level, domain, capacity);
  }
}

void Spares::open(topology::NodeId node, topology::Capacity& capacity) {
  for (Level& level : levels_) {
    const topology::DomainRuns& runs = cluster_->tree_hosts().runs(*level.topology);
    hold(level, runs.domain_of(level.level, topology::index(node)), capacity, true);
  }
}

void Spares::hold(Level& level, std::uint32_t domain, topology::Capacity& capacity, bool none) {
  if (domain == topology::DomainRuns::kNone) return;
  TreeHosts& hosts = cluster_->tree_hosts();
  const auto inside = hosts.runs(*level.topology).hosts(level.level, domain);
  const auto has_gpus = [&](std::uint32_t host) {
    const topology::NodeRecord& node = cluster_->nodes()[host];
    return node.allocatable.get(topology::gpu_resource()) > 0 ||
           node.capacity.get(topology::gpu_resource()) > 0;
  };
  // A host without GPUs cannot stand in for a tray.
  const bool trays = std::any_of(inside.begin(), inside.end(), has_gpus);
  const auto has_slot = [&](std::uint32_t host) {
    const auto cells = capacity.cells().cells_of_node(topology::NodeId{host});
    return std::any_of(cells.begin(), cells.end(), [&](topology::CellId cell) {
      return capacity.cells().is_host(cell) && topology::has_bookings(capacity, cell);
    });
  };
  std::int64_t left = level.topology->levels[static_cast<std::size_t>(level.level)].spares;
  for (const std::uint32_t host : inside) {
    // The spare stays closed for as long as a gang on the broken host may need it.
    if (has_gpus(host) == trays && !is_healthy(cluster_->nodes()[host]) && !has_slot(host)) --left;
  }
  for (auto at = inside.rbegin(); at != inside.rend(); ++at) {
    const bool held = !none && left > 0 && has_gpus(*at) == trays &&
                      is_healthy(cluster_->nodes()[*at]) && !hosts.in_use(*at, capacity);
    if (held) --left;
    if (held == level.held[*at]) continue;
    level.held[*at] = held;
    for (const topology::CellId cell : capacity.cells().cells_of_node(topology::NodeId{*at})) {
      if (capacity.cells().is_host(cell))
        topology::close_cell(capacity, cell, topology::Closure::kSpare, held ? 1 : -1);
    }
  }
}

}  // namespace tessera::core
