// SPDX-License-Identifier: Apache-2.0
// What a preemption would do for a gang that waits and evicts nobody. Each answer comes from a
// search on the present books.
#pragma once

#include "actors/explain/evidence.h"
#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

void add_preemption_advice(const PlanContext& context, const Waiting& gang,
                           const Decision& decision, Evidence& evidence);

}  // namespace tessera::core
