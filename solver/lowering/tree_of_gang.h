// SPDX-License-Identifier: Apache-2.0
// tree_of_gang(): a gang tree as the problem that its search solves.
//
// Made by the planner for each decision on a gang tree (actors/planner/evaluation/tree_placing.h).
// Pure. Each group becomes a TreeGroup whose level is the finest of what it asks for: its required
// level, the domain that it owns, the spread of its parent. Constraints in two topologies become
// two groups, one inside the other. Slices, and the parts of a balanced group, become child groups.
// What runs and what the gang holds already counts towards every minimum.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "solver/gang/gang.h"
#include "solver/packing/tree_problem.h"

namespace tessera::solver {

/// A gang tree, and where it may go. Hosts are numbers of nodes.
struct TreeOfGang {
  struct OfGroup {
    int topology = 0;                    // index into `topologies`; it has the group's levels
    std::vector<std::uint32_t> running;  // the host of each pod that runs
    std::int64_t promised = 1;           // balanced: its pods or children that one domain promises
  };
  struct OfPodSet {
    PodClass pods;               // but for `need`
    std::vector<HostPods> held;  // by an earlier decision, in the order of their ranks
  };

  const Gang* gang = nullptr;
  /// All that does not come from the gang: `runs` to `cells`, `quota`, `in_use`.
  TreeProblem cluster;
  std::vector<const topology::TopologySpec*> topologies;  // of `cluster.runs`
  std::vector<OfGroup> groups;
  std::vector<OfPodSet> pod_sets;
  /// Makes an entry of TreeProblem::foreign.
  std::function<HostTest(ExclusiveScope)> foreign;
  topology::ElasticSlices elastic_slices = topology::ElasticSlices::kWhole;
  bool with_slices = true;  // false: pods are neither cut into slices nor balanced
};

/// What the parts of the problem stand for.
struct TreeNames {
  struct Leaf {
    std::uint32_t pod_set = 0;
    /// Slices with one number may share out their ranks in path order; lower numbers have lower
    /// ranks. 0: no slice.
    std::uint32_t run = 0;
  };
  std::vector<std::uint32_t> group_of;  // by TreeGroup: the gang's group
  std::vector<Leaf> leaves;             // by TreePods
};

struct GangTree {
  TreeProblem problem;
  TreeNames names;
};

/// The number of slices, of all layers, that the problem would have. Each takes 500 bytes.
std::int64_t slice_count(const TreeOfGang& from);

/// Slice layers are valid (solver/counting/request.h).
GangTree tree_of_gang(const TreeOfGang& from);

/// By pod set, the hosts of what an answer adds, in the order of the ranks of the pods. `nodes`:
/// by host; ranks follow their names, since their numbers depend on when they came.
std::vector<std::vector<HostPods>> pods_by_set(const TreeAnswer& answer, const GangTree& tree,
                                               std::size_t pod_sets,
                                               std::span<const topology::NodeRecord> nodes);

}  // namespace tessera::solver
