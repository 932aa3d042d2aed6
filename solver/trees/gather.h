// SPDX-License-Identifier: Apache-2.0
// The algorithm Compact for a gang tree: moves each group that has not got a domain of its
// preferred level into the fewest of them, which this file calls racks (docs/internals/solver.md).
//
// An estimate proposes some racks, and the search of trees decides whether the gang fits there. So
// the placement stays valid. It is the best one for a group of equal pods that can move freely.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "solver/choice/steps.h"
#include "solver/packing/tree_problem.h"

namespace tessera::solver {

using LeafHosts = std::vector<std::vector<HostPods>>;  // by leaf

struct Gathering {
  const TreeProblem& asked;
  /// This is `asked` with the preferred levels required as far as `placed` keeps them.
  TreeProblem kept;
  LeafHosts placed;
  Closeness closeness = Closeness::kLowestLevel;
  std::function<std::optional<LeafHosts>(const TreeProblem&)> search;
};

LeafHosts gather(Gathering gathering, Steps& steps);

}  // namespace tessera::solver
