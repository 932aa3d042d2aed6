// SPDX-License-Identifier: Apache-2.0
// bounded_parts(): how equal pods divide if they may touch only so many domains (GroupMaxDomains).
//
// Called by tree_of_gang(), which makes a group of each part. Pure. The pods fit if and only if the
// domains with the most room take them, so the sizes are exact and need no search.
#pragma once

#include <cstdint>
#include <vector>

#include "solver/packing/tree_problem.h"

namespace tessera::solver {

struct BoundedPods {
  const PodClass* pods = nullptr;
  std::int64_t count = 0, most_domains = 0;
  TreeLevel level;    // of those domains
  int required = -1;  // a coarser level of which they share a domain; -1: none
};

/// The largest part first, as they fit the finest and then the tightest domain above. Empty: the
/// pods do not fit.
std::vector<std::int64_t> bounded_parts(const TreeProblem& problem, const BoundedPods& asked);

}  // namespace tessera::solver
