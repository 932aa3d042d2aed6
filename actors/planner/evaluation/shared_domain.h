// SPDX-License-Identifier: Apache-2.0
// Keeps the gangs that claim one ComputeDomain in one NVLink domain where that has room. This only
// changes where a gang is placed, and never whether it is.
#pragma once

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// Moves a successful attempt to the domain of the gangs that hold nodes already. The first gang
/// gets a domain that also has room for those that wait in `windows`, or for the ComputeDomain's
/// numNodes.
void share_nvlink_domain(const PlanContext& context, const Workload& workload,
                         const PlanQueue& queue, const std::vector<Window>& windows,
                         Attempt& attempt);

}  // namespace tessera::core
