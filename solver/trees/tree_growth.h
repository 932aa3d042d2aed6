// SPDX-License-Identifier: Apache-2.0
// grow_tree(): what fits of a gang tree beyond its minimum: optional groups whole, and further
// pods.
//
// Called by place_tree(). Pure. Goes through the groups in order and takes what fits; no group
// gives up its domain for a later one. When the steps are over, what was found so far stands.
#pragma once

#include <vector>

#include "solver/choice/steps.h"
#include "solver/packing/tree_problem.h"

namespace tessera::solver {

/// By leaf, the pods that are added. The root is met by what runs.
std::vector<std::vector<HostPods>> grow_tree(const TreeProblem& problem, Steps& steps);

/// Counts pods that were placed, by leaf, as running from now on.
void start_pods(const std::vector<std::vector<HostPods>>& placed, TreeProblem& problem);

}  // namespace tessera::solver
