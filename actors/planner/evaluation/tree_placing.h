// SPDX-License-Identifier: Apache-2.0
// place_case(): places a gang tree on given flavors: as slices if its groups are all alike, else by
// the search of trees (solver/trees).
//
// Called by Planner. Changes nothing that it is given. Does not choose flavors.
#pragma once

#include "actors/planner/evaluation/tree_posing.h"
#include "solver/trees/tree_options.h"

namespace tessera::core {

/// OutOfSteps: the search took more than `options.max_steps`. A search that takes
/// more than the steps of `rules` is a refusal.
solver::Answer place_case(const TreeRules& rules, const TreeCase& of, solver::TreePart part,
                          const solver::SearchOptions& options);

}  // namespace tessera::core
