// SPDX-License-Identifier: Apache-2.0
// A rehearsal plans the whole backlog after a supposed change, to see whether one gang starts.
// OfflineScheduler applies that change before, and takes it back afterwards.
#pragma once

#include <span>

#include "actors/engine/live_inventory.h"
#include "actors/engine/local_engine.h"
#include "actors/explain/evidence.h"
#include "actors/feasibility/refused_case.h"

namespace tessera::core {

/// Returns the inventory with the admissions that the planner holds.
Inventory with_admissions(Inventory inventory, const PlanContext& context,
                          const Positions& positions);

/// Returns the changes that make the scenario true, apart from its request.
InventoryChanges changes_of(const Scenario& scenario, const LiveInventory& live);

/// Returns the largest backlog that is rehearsed.
std::size_t most_rehearsed(const PlanContext& context);

/// Returns true if the gang starts beside the others, whichever queue has its turn. The engine is
/// left as it was.
bool starts_beside(LocalEngine& engine, const Submit& gang, std::span<const Submit> others);

}  // namespace tessera::core
