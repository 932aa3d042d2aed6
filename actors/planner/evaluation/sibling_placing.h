// SPDX-License-Identifier: Apache-2.0
// Places a waiting gang in the domains that its siblings allow.
#pragma once

#include "actors/planner/evaluation/allowed_domains.h"
#include "model/cycle_record.h"

namespace tessera::core {

/// Evaluates the workload on the current usage, with the first choice that costs it no pod. A
/// refusal is that of the required rules. `chosen` gets the choice, unless it is null.
Attempt place_among_siblings(const PlanContext& context, const Workload& workload,
                             const PlanQueue& queue, const AllowedDomains& allowed,
                             Confinement* chosen = nullptr);

/// Does the same for a gang that may insist on the fewest domains.
Attempt place_waiting_gang(PlanContext context, bool insists, const Workload& workload,
                           const PlanQueue& queue, const AllowedDomains& allowed);

/// If only its required rules keep the gang from room, this sets the reason of the refusal.
void blame_siblings(const PlanContext& context, const Workload& workload, const PlanQueue& queue,
                    const AllowedDomains& allowed, RefusedWorkload& refused);

}  // namespace tessera::core
