// SPDX-License-Identifier: Apache-2.0
// plan_replacement(): gives an admitted gang other hosts for its lost pods, or its first hosts if
// its topology was delayed. It evicts nobody else, and needs no quota.
//
// Called by PlannerState before it plans the windows. Leaves the books as they were.
#pragma once

#include "actors/planner/evaluation/plan.h"
#include "model/input.h"
#include "model/replacement.h"

namespace tessera::core {

/// The gang holds something, and has no open slots.
Replacement plan_replacement(const PlanContext& context, const Replace& asked);

}  // namespace tessera::core
