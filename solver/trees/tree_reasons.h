// SPDX-License-Identifier: Apache-2.0
// Why a gang tree was refused, or a group of it left out: the group that finds no domain, what it
// lacks in the best one, and the groups that stand in its way.
//
// Computed when somebody asks, by further searches that share one budget: not on the path of a
// decision. Pure; the same problem always gets the same reasons.
//
// The answer is the deepest group that fits nowhere on its own. If every group fits alone, it is
// the first child that does not fit beside its earlier siblings, with each sibling whose removal
// would help.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "solver/packing/tree_problem.h"
#include "solver/trees/tree_options.h"

namespace tessera::solver {

enum class TreeCause : std::uint8_t {
  kRoom,       // the best domain takes `fits` of the `need` pods
  kTogether,   // its pods fit there size by size, but not together
  kTorn,       // its pods run in several domains of the level already
  kExclusive,  // the best domain has room, but the group cannot own it
  kSpread,     // the best domain has room, but holds as many of its siblings as it may
  kFewPods,    // it has `fits` of the `need` pods that its minimum counts
  kFewGroups,  // the same of child groups
  kQuota,      // it fits, but the quota does not reach
  kUnknown,    // the steps were over first
};

struct TreeReasons {
  std::uint32_t group = 0;  // that cannot be placed
  TreeCause cause = TreeCause::kUnknown;
  TreeLevel level;  // that the group must share a domain of; none: it may go anywhere
  /// Of this level, where the largest part of the group fits. None: no domain takes a pod of it.
  std::optional<std::uint32_t> best;
  std::optional<std::uint32_t> leaf;  // that is short there; none: pods of any leaf count
  std::int64_t need = 0, fits = 0;    // pods
  /// Above 0: the group fits alone, but not beside so many siblings, of `siblings_needed` in all.
  /// Then `best` and `fits` are what one placement of these siblings leaves.
  std::int64_t beside = 0, siblings_needed = 0;
  /// Those siblings without any one of which it would fit; if no single one is enough, all.
  std::vector<std::uint32_t> blocked_by;
};

/// For a problem that place_tree() does not place.
TreeReasons why_refused(const TreeProblem& problem, const TreeOptions& options);

/// For each of these groups, in a problem where everything that was placed runs already.
std::vector<TreeReasons> why_left_out(const TreeProblem& problem,
                                      std::span<const std::uint32_t> groups,
                                      const TreeOptions& options);

}  // namespace tessera::solver
