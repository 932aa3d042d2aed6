// SPDX-License-Identifier: Apache-2.0
// pose_tree(): the problem of a gang tree on given books and flavors, as the solver takes it.
//
// Called for each decision on a gang tree, and for its explanation. Changes only caches. The
// topologies that groups name are those of the input, whatever topology the flavors have. A leaf
// above the host takes pods only if the gang names no other topology than that of the leaf.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "actors/cache/cluster_usage.h"
#include "actors/flavors/flavors.h"
#include "config/profile.h"
#include "solver/lowering/tree_of_gang.h"

namespace tessera::core {

/// What all gang trees of a planner have in common.
struct TreeRules {
  std::span<const Flavor> flavors;
  std::span<const topology::TopologySpec> topologies;
  solver::DomainChoice domains = solver::DomainChoice::kTightest;
  topology::ElasticSlices elastic_slices = topology::ElasticSlices::kWhole;
  std::int64_t max_steps = INT64_MAX;  // in all, for one search

  /// Null: the group names no level, or a topology that does not exist.
  const topology::TopologySpec* topology_of(const solver::Gang& gang,
                                            const solver::GangGroup& group) const;
};

/// A gang tree on flavors.
struct TreeCase {
  const Workload* workload = nullptr;
  const solver::Gang* gang = nullptr;  // that of the workload, or its flat gang as a tree
  const FlavorChoice* choice = nullptr;
  ClusterUsage* books = nullptr;
  topology::Basis basis = topology::Basis::kFree;
  const Admission* held = nullptr;       // what it holds already; null: nothing
  const FlavorProblem* quota = nullptr;  // whose quota bounds the search; null: none does

  bool lacks_held = false;  // `gang` is only the rest (solver/replace/rest_tree.h)
  const FlavorProblem* growth_quota = nullptr;  // TreeProblem describes this.

  /// Null: the pod set has no topology flavor.
  const solver::FlavorView* view(std::size_t pod_set) const;
};

/// Valid until the books change or the next tree is posed.
struct PosedTree : solver::GangTree {
  std::vector<const topology::TopologySpec*> topologies;  // of `problem.runs`
  /// Where the gang has closed domains: the capacity with these open.
  std::unique_ptr<topology::Capacity> capacity;
  /// False: the gang has more slices than a search could go through, and the problem has its pods
  /// alone. Then only a refusal holds for the gang.
  bool with_slices = true;
};

/// What is wrong with the levels or the slices of the gang.
std::optional<solver::Refusal> tree_fault(const TreeRules& rules, const solver::Gang& gang);

/// The gang has no fault.
PosedTree pose_tree(const TreeRules& rules, const TreeCase& of);

}  // namespace tessera::core
