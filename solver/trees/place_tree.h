// SPDX-License-Identifier: Apache-2.0
// place_tree(): decides where the pods of a gang tree go, or proves that they cannot go anywhere.
//
// A pure function of its arguments. The minimum is placed whole or not at all; optional groups and
// elastic pods as far as they fit beside it. A preferred level is kept where possible and never
// refuses anything.
#pragma once

#include "solver/packing/tree_problem.h"
#include "solver/trees/tree_options.h"

namespace tessera::solver {

TreeAnswer place_tree(const TreeProblem& problem, const TreeOptions& options = {});

}  // namespace tessera::solver
