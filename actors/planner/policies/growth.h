// SPDX-License-Identifier: Apache-2.0
// Growth: further pods for a gang that is admitted and wants more (docs/internals/engine.md). Both
// orders of planning use it.
#pragma once

#include "actors/planner/evaluation/plan.h"
#include "actors/planner/policies/preemptor.h"

namespace tessera::core {

/// What the gang gets beyond `held`: all that fits of a gang tree, and all or nothing of a flat
/// gang. The pod sets of the attempt have only what is added. Leaves the books as they were.
Attempt evaluate_growth(const PlanContext& context, const Workload& workload,
                        const PlanQueue& queue, const Admission& held);

/// Returns the pods that the gang may add now, within its guarantee. Reservations do not count.
Attempt allowed_growth(const PlanContext& context, Preemptor& preemptor, const Admitted& gang,
                       const PlanQueue& queue);

enum class Growth : std::uint8_t {
  kGrew,
  kWaits,
  kNextPlan,  // The plan must end, because the gang needs the room of a new admission.
};

/// Gives an item of a window its turn to grow. If there is no room, it preempts as its queue
/// allows.
Growth plan_growth(const PlanContext& context, const std::vector<Window>& windows,
                   std::size_t window, std::size_t item, Preemptor& preemptor,
                   PlanBuilder& builder);

}  // namespace tessera::core
