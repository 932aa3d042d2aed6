// SPDX-License-Identifier: Apache-2.0
// The smallest step by which an admitted gang can grow. It decides how much quota a growth needs at
// least. The function is pure.
#pragma once

#include "model/workload.h"

namespace tessera::core {

/// Returns the pods by pod set: all that a flat gang lacks, or the slice or whole group of a gang
/// tree that has the fewest GPUs. Returns nothing if its waiting pods meet the minimum of no group.
std::optional<std::vector<std::int64_t>> smallest_growth(const solver::Gang& gang,
                                                         const Admission& held);

}  // namespace tessera::core
