// SPDX-License-Identifier: Apache-2.0
// The room without which a waiting gang cannot start, whatever flavors and counts it gets.
#pragma once

#include <vector>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// Returns for each pod set the pods that every admission of the gang has.
std::vector<std::int64_t> least_counts(const solver::Gang& gang);

/// Returns the need of the gang's largest pod set on each flavor of its queue. One of them must be
/// met. The result is empty if the gang may start without any.
std::vector<RoomNeed> room_needs(const Workload& workload, const PlanQueue& queue,
                                 const PlanContext& context);

}  // namespace tessera::core
