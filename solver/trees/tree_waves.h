// SPDX-License-Identifier: Apache-2.0
// place_minimum(): the whole search for the minimum of a gang tree. It starts on the calling
// thread. When it gets no further, the domains of its earliest choice are tried in waves of eight
// tasks, each on a copy of the search.
//
// The first domain in order that leads to a placement within its allowance wins. Answer and steps
// never depend on the threads: a wave has the same tasks on one thread, allowances and memo come
// from earlier waves only, and only the steps up to the winner count.
#pragma once

#include "solver/trees/tree_options.h"
#include "solver/trees/tree_search.h"

namespace tessera::solver {

/// `search` is new. After kPlaced its state holds the placement.
TreeVerdict place_minimum(const TreeProblem& problem, TreeSearch& search,
                          const TreeOptions& options);

}  // namespace tessera::solver
