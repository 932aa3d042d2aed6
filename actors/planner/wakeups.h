// SPDX-License-Identifier: Apache-2.0
// Which refused gangs an update of nodes or pods could help (docs/internals/engine.md).
//
// The answer errs only on one side: a gang may be woken in vain, but none that could now start is
// left waiting. No placement is searched. The sequential order uses this; a round wakes all gangs.
#pragma once

#include <span>
#include <vector>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// The changes are applied, and the promises of the last plan are still booked.
std::vector<SleeperId> helped_by(const CapacityChanges& changes, std::span<const Sleeper> sleepers,
                                 const PlanContext& context);

}  // namespace tessera::core
