// SPDX-License-Identifier: Apache-2.0
// Keeps each replica in one NVLink domain, although its gang takes several.
#pragma once

#include <memory>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// Returns a copy in which each replica that fits an NVLink domain requires one, or null if the
/// gang has no replicas. A replica that `held` has split already stays free.
std::unique_ptr<Workload> with_whole_replicas(const PlanContext& context, const Workload& workload,
                                              const PlanQueue& queue, const Admission* held);

}  // namespace tessera::core
