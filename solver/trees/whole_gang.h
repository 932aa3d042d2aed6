// SPDX-License-Identifier: Apache-2.0
// Lets a gang that may start small choose its domains as if it started whole, so that it can grow
// there. These are pure functions.
#pragma once

#include <optional>
#include <vector>

#include "solver/packing/tree_problem.h"

namespace tessera::solver {

/// Returns the problem in which the gang needs all pods that its quota pays for. Returns nothing if
/// no group with a level has optional pods.
std::optional<TreeProblem> as_whole_gang(const TreeProblem& problem);

/// Takes the pods of the minimum from a placement of as_whole_gang(). Both are by leaf.
std::vector<std::vector<HostPods>> minimum_of(const TreeProblem& problem,
                                              std::vector<std::vector<HostPods>> whole);

}  // namespace tessera::solver
