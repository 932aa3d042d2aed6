// SPDX-License-Identifier: Apache-2.0
// siblings_can_fit(): whether enough children of a group can get domains at once, before any of
// them is placed.
//
// Asked by the search when the group has its own domain. Counts equal children against their
// domains. Where domains are scarce, asks flows (flow_bound.h): one for children that lie apart,
// one for how many children fit at once (K of N), one for each resource. Never says no where a
// placement exists.
#pragma once

#include "solver/trees/candidates.h"

namespace tessera::solver {

bool siblings_can_fit(const TreeProblem& problem, const TreeShapes& shapes, std::uint32_t group,
                      TreeState& state, CandidateLists& lists, Steps& steps);

}  // namespace tessera::solver
