// SPDX-License-Identifier: Apache-2.0
// replace_as_kueue(): replaces one node of a flat gang by Kueue's rules.
//
// Each pod set is searched by itself, so a leader may leave its workers. Kueue does not know ranks
// here: it finds an incomplete slice by counting. Every leaf is counted, since the refusal says how
// many lie outside the domain. Leaves the capacity as it was.
#pragma once

#include <span>

#include "solver/choice/options.h"
#include "solver/replace/ranks.h"
#include "solver/search/target.h"
#include "topology/capacity.h"

namespace tessera::solver {

/// `ranks` and `targets`: by pod set.
Answer replace_as_kueue(const Gang& gang, std::span<const Ranks> ranks,
                        std::span<const PodSetTarget> targets, topology::Capacity& capacity,
                        const SearchOptions& options);

}  // namespace tessera::solver
