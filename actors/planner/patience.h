// SPDX-License-Identifier: Apache-2.0
// Patience: a preemptor waits until its wait has cost as much as the eviction would
// (docs/guide/preemption.md). Times are nanoseconds.
#pragma once

#include <cstdint>

#include "actors/planner/plan.h"

namespace tessera::core {

struct Patience {
  double cost = 0;           // The victims would lose this many GPU-seconds.
  std::int64_t wait = 0;     // This counts from the time at which the preemptor was queued.
  std::int64_t longest = 0;  // No victims make it wait longer.
};

Patience patience_of(const PlanContext& context, const Workload& workload, const Preemption& found);

/// Returns the wait of the gang if it has not ended yet, and otherwise 0.
std::int64_t open_patience(const PlanContext& context, const WindowItem& gang, Preemption found);

}  // namespace tessera::core
