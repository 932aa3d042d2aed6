// SPDX-License-Identifier: Apache-2.0
// The turns of the gangs for which room is held. They come before all other gangs of a plan.
#pragma once

#include "actors/planner/policies/preemptor.h"

namespace tessera::core {

/// Books all promises of the context, in place of those that were booked.
void book_promises(const PlanContext& context);

/// Each gang of a promised window starts as promised, or wherever else it fits by now. Otherwise it
/// is refused if its promise has lapsed, and has the turn kPromised if not. Afterwards the promises
/// of all that have not started are booked.
void plan_promised(const PlanContext& context, const std::vector<Window>& windows,
                   Preemptor& preemptor, PlanBuilder& builder);

}  // namespace tessera::core
