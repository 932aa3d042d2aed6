// SPDX-License-Identifier: Apache-2.0
// Gives a preemptor its Patience for the victims that it has found.
#pragma once

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

Patience patience_of(const PlanContext& context, const Workload& workload, const Preemption& found);

/// Returns the patience of the gang if it has not ended yet, and otherwise null.
std::shared_ptr<const Patience> open_patience(const PlanContext& context, const WindowItem& gang,
                                              Preemption found);

}  // namespace tessera::core
