// SPDX-License-Identifier: Apache-2.0
// The algorithm Compact for a pod set: it takes the fewest domains of its preferred level, which
// this file calls racks (docs/internals/solver.md).
//
// The result is exact, and does not depend on the number of threads.
#pragma once

#include "solver/search/search_problem.h"

namespace tessera::solver {

/// `found` is where BestFit would start. The result is the same unless another start has fewer
/// racks. A preferred node affinity outranks that, except with Closeness::kFewestDomains.
Start compact(const SearchProblem& problem, Start found);

}  // namespace tessera::solver
