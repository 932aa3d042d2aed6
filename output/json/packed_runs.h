// SPDX-License-Identifier: Apache-2.0
// Cuts an assignment into the slices of `schedule --pack`: wherever a cut saves bytes.
//
// A pure function. A run may share any prefix, suffix, value or number of pods, at any level. The
// order of the domains is kept. The cuts are good, not always the best.
#pragma once

#include <cstddef>
#include <vector>

#include "output/json/assignment.h"

namespace tessera::output {

/// End positions of the runs, ascending; the last is the number of domains. At most kMostSlices
/// runs of at most kMostDomainsInSlice domains (prefix_runs.h).
std::vector<std::size_t> packed_runs(const Assignment& assignment);

}  // namespace tessera::output
