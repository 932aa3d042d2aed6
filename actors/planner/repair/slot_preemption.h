// SPDX-License-Identifier: Apache-2.0
// Finds the victims whose room would give all open slots of a gang their hosts.
#pragma once

#include "actors/planner/policies/preemptor.h"

namespace tessera::core {

/// The result has a promise, but is not committed. It has no victims if those of other preemptors
/// free enough. `planned` is the workload as AsPlanned gives it.
std::optional<Preemption> preempt_for_slots(const PlanContext& context, Preemptor& preemptor,
                                            const Admitted& gang, Workload planned,
                                            const PlanQueue& queue);

}  // namespace tessera::core
