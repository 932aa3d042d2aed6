// SPDX-License-Identifier: Apache-2.0
// Finds the gangs that compete with a waiting gang, and its position in its queue.
#pragma once

#include <functional>
#include <span>

#include "actors/explain/evidence.h"
#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// `waiting` may include the gang itself. A gang that never fits has a position, but is no rival
/// unless it blocks a StrictFIFO queue.
Competition competition_of(const PlanContext& context, const Waiting& gang,
                           std::span<const Waiting> waiting,
                           const std::function<bool(const Workload&)>& never_fits);

/// Returns the positions that competition_of() gives, for all gangs at once.
std::vector<QueuePosition> queue_positions(const PlanContext& context,
                                           std::span<const Waiting> waiting);

/// Decides which remedies let the gang start beside its rivals. `would_start` plans a scenario with
/// all waiting gangs. A remedy without a scenario holds only if no gang is ahead.
void check_promises(const Workload& workload,
                    const std::function<bool(const Scenario&)>& would_start, Evidence& evidence);

}  // namespace tessera::core
