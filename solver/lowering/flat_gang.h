// SPDX-License-Identifier: Apache-2.0
// A flat gang as a gang tree, for what Kueue's rules cannot place: a smaller last slice, and pods
// that are balanced over domains.
//
// Called by the planner once flavors and counts are chosen. Pure. The pod sets keep their
// positions, so the placement of the tree is that of the flat gang.
#pragma once

#include <cstdint>
#include <span>
#include <variant>

#include "solver/choice/options.h"
#include "solver/gang/answer.h"
#include "solver/search/target.h"

namespace tessera::solver {

/// Arguments as of place_gang(). True if that cannot place the gang.
bool needs_tree(const Gang& gang, std::span<const std::int64_t> counts,
                const SearchOptions& options);

/// A group for each pod set, and one above a leader and its workers. A refusal: the request is
/// wrong.
std::variant<Gang, Refusal> tree_of_flat(const Gang& gang, std::span<const std::int64_t> counts,
                                         std::span<const PodSetTarget> targets,
                                         const SearchOptions& options);

}  // namespace tessera::solver
