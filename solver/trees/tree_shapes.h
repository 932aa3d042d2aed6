// SPDX-License-Identifier: Apache-2.0
// shapes_of(): what can be said of each group of a gang tree without a look at the cluster: whether
// it is met, what it takes at least, and which groups are equal.
//
// Made once for a search and read on any thread. Pure.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "solver/packing/tree_problem.h"

namespace tessera::solver {

struct GroupShape {
  /// Its own leaves are [first_leaf, own_end); with those below it, [first_leaf, leaf_end).
  std::uint32_t first_leaf = 0, own_end = 0, leaf_end = 0;
  bool met = false;                 // by what runs
  bool never = false;               // no cluster could meet it
  std::int64_t lacking = 0;         // child groups that must still be met
  std::vector<std::uint32_t> open;  // child groups that are neither met nor hopeless, in order
  /// One of each shape among them, and how many have that shape.
  std::vector<std::pair<std::uint32_t, std::int64_t>> open_shapes;
  /// (class, pods) that every placement of the group has.
  std::vector<std::pair<std::uint32_t, std::int64_t>> demand;
  std::int64_t pods = 0;       // that wait at or below it
  std::uint32_t previous = 0;  // the sibling before it; 0: none
  int depth = 0;               // groups with a level from the root down to this one
  std::uint32_t shape = 0;     // equal numbers: the groups differ in their names only
  /// Equal numbers: they can also swap their places. Below the number of groups.
  std::uint32_t kind = 0;

  bool has_optional_pods() const {
    std::int64_t certain = 0;
    for (const auto& [pod_class, count] : demand) certain += count;
    return certain < pods;
  }
  bool needs_all() const { return lacking == std::ssize(open); }
};

/// By group.
using TreeShapes = std::vector<GroupShape>;

TreeShapes shapes_of(const TreeProblem& problem);

}  // namespace tessera::solver
