// SPDX-License-Identifier: Apache-2.0
// Claims: the domains that exclusive groups own.
//
// Part of ClusterUsage. A claim follows from where the pods of a group are, so no record holds it.
// A claim against everyone closes its hosts in the capacity (topology/closed_cells.h); other claims
// only keep exclusive groups out. Void when a node changes its domains.
#pragma once

#include <memory>
#include <set>
#include <span>
#include <vector>

#include "actors/cache/held.h"
#include "actors/capacity/cluster.h"
#include "solver/packing/tree_problem.h"

namespace tessera::core {

class Claims {
 public:
  using List = std::vector<std::shared_ptr<const Claim>>;

  /// `topologies`: those that groups name; they outlive this.
  explicit Claims(std::span<const topology::TopologySpec> topologies = {})
      : topologies_(topologies) {}

  const std::set<std::shared_ptr<const Claim>>& all() const { return all_; }  // in no order
  void add(const List& claims, topology::Capacity& capacity);
  void remove(const List& claims, topology::Capacity& capacity);

  /// What the workload would own through these pods; without any, through its pods that run.
  List of(const Workload& workload, std::optional<std::span<const Held::Pods>> pods,
          const Cluster& cluster) const;
  /// The claims that the workload has already. `hosts`: where it holds pods, ascending.
  List own(const Workload& workload, std::span<const std::uint32_t> hosts) const;
  /// True for hosts that a group of this scope may not own. Valid as long as the last two
  /// arguments.
  solver::HostTest foreign(const Workload& workload, solver::ExclusiveScope scope, const List& own,
                           const Cluster& cluster, const topology::Capacity& capacity) const;

 private:
  std::span<const topology::TopologySpec> topologies_;
  std::set<std::shared_ptr<const Claim>> all_;
};

/// True if the claim keeps an exclusive group of that scope and namespace out.
bool keeps_out(const Claim& claim, solver::ExclusiveScope scope, const std::string& namespace_name);

/// Closes the hosts of the claims against everyone; `times` -1 opens them.
void close_claimed(const Claims::List& claims, topology::Capacity& capacity, std::int64_t times);

/// The topology that a group names, by default the only one; null: there is none.
const topology::TopologySpec* find_topology(std::span<const topology::TopologySpec> topologies,
                                            const solver::GangGroup& group);

}  // namespace tessera::core
