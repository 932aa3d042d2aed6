// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/claims.h"

#include <algorithm>

#include "topology/closed_cells.h"

namespace tessera::core {

using solver::ExclusiveScope;

namespace {

/// By group: the hosts of these pods at or below it; without any, of its pods that run.
std::vector<std::vector<std::uint32_t>> hosts_by_group(
    const solver::Gang& gang, std::optional<std::span<const Held::Pods>> pods,
    const Cluster& cluster) {
  std::vector<std::vector<std::uint32_t>> hosts(gang.groups.size());
  std::vector<std::uint32_t> group_of(gang.pod_sets.size());
  const auto add = [&](std::uint32_t group, topology::NodeId node) {
    for (; group != 0; group = gang.groups[group].parent)
      hosts[group].push_back(topology::index(node));
    hosts[0].push_back(topology::index(node));
  };
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
    std::fill(group_of.begin() + gang.groups[g].pods_begin,
              group_of.begin() + gang.groups[g].pods_end, g);
    if (pods) continue;
    for (const std::string& name : gang.groups[g].running) {
      if (const auto node = cluster.find_node(name)) add(g, *node);
    }
  }
  for (const Held::Pods& part : pods.value_or(std::span<const Held::Pods>())) {
    const auto nodes = cluster.cells()->nodes(part.cell);
    if (!nodes.empty() && part.pod_set < group_of.size())
      add(group_of[part.pod_set], nodes.front());
  }
  return hosts;
}

}  // namespace

const topology::TopologySpec* find_topology(std::span<const topology::TopologySpec> topologies,
                                            const solver::GangGroup& group) {
  const std::string& name = group.topology.topology;
  // A gang that was admitted before any node existed still has the name that its user wrote.
  if (topologies.size() == 1 && (name.empty() || topologies[0].derived)) return &topologies.front();
  if (name.empty()) return nullptr;
  const auto at = std::find_if(topologies.begin(), topologies.end(),
                               [&](const auto& each) { return each.name == name; });
  return at == topologies.end() ? nullptr : &*at;
}

bool keeps_out(const Claim& claim, ExclusiveScope scope, const std::string& namespace_name) {
  return std::max(claim.scope, scope) != ExclusiveScope::kNamespace ||
         claim.namespace_name == namespace_name;
}

void close_claimed(const Claims::List& claims, topology::Capacity& capacity, std::int64_t times) {
  for (const auto& claim : claims) {
    if (claim->scope != ExclusiveScope::kEveryone) continue;
    for (const std::uint32_t host : claim->hosts) {
      for (const topology::CellId cell : capacity.cells().cells_of_node(topology::NodeId{host})) {
        // A leaf above the host that is larger than the domain names no node: it stays open.
        if (capacity.cells().nodes(cell).size() > claim->hosts.size()) continue;
        topology::close_cell(capacity, cell, topology::Closure::kExclusive, times);
      }
    }
  }
}

void Claims::add(const List& claims, topology::Capacity& capacity) {
  all_.insert(claims.begin(), claims.end());
  close_claimed(claims, capacity, 1);
}

void Claims::remove(const List& claims, topology::Capacity& capacity) {
  for (const auto& claim : claims) all_.erase(claim);
  close_claimed(claims, capacity, -1);
}

Claims::List Claims::of(const Workload& workload, std::optional<std::span<const Held::Pods>> pods,
                        const Cluster& cluster) const {
  List out;
  if (!workload.gang.has_exclusive_group()) return out;
  const auto hosts = hosts_by_group(workload.gang, pods, cluster);
  for (std::size_t g = 0; g < hosts.size(); ++g) {
    const solver::GangGroup& group = workload.gang.groups[g];
    const topology::TopologySpec* topology = find_topology(topologies_, group);
    if (!group.exclusive.level || topology == nullptr) continue;
    const std::optional<int> level = topology->find_level(group.exclusive.level->view());
    if (!level) continue;
    const topology::DomainRuns& runs = cluster.tree_hosts().runs(*topology);
    std::set<std::uint32_t> domains{topology::DomainRuns::kNone};
    for (const std::uint32_t host : hosts[g]) {
      const std::uint32_t domain = runs.domain_of(*level, host);
      if (!domains.insert(domain).second) continue;
      const auto inside = runs.hosts(*level, domain);
      out.push_back(std::make_shared<const Claim>(Claim{workload.key(),
                                                        workload.namespace_name,
                                                        group.exclusive.scope,
                                                        !pods,
                                                        host,
                                                        {inside.begin(), inside.end()}}));
    }
  }
  return out;
}

/// Gangs of a trace may share a name, but not an exclusive domain.
Claims::List Claims::own(const Workload& workload, std::span<const std::uint32_t> hosts) const {
  List out;
  if (!workload.gang.has_exclusive_group()) return out;
  const std::string key = workload.key();
  std::copy_if(all_.begin(), all_.end(), std::back_inserter(out), [&](const auto& claim) {
    return claim->workload == key &&
           (claim->of_running || std::binary_search(hosts.begin(), hosts.end(), claim->pod_on));
  });
  return out;
}

solver::HostTest Claims::foreign(const Workload& workload, ExclusiveScope scope, const List& own,
                                 const Cluster& cluster, const topology::Capacity& capacity) const {
  const auto owned = std::make_shared<std::vector<bool>>(cluster.nodes().size(), false);
  for (const auto& claim : all_) {
    // own() keeps the order of all_.
    if (!keeps_out(*claim, scope, workload.namespace_name) ||
        std::binary_search(own.begin(), own.end(), claim))
      continue;
    for (const std::uint32_t host : claim->hosts) (*owned)[host] = true;
  }
  return [owned, scope, hosts = &cluster.tree_hosts(), &capacity](std::uint32_t host) {
    return (*owned)[host] || (scope == ExclusiveScope::kEveryone && hosts->in_use(host, capacity));
  };
}

}  // namespace tessera::core
