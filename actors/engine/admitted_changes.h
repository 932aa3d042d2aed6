// SPDX-License-Identifier: Apache-2.0
// What one run of `schedule` asks for admitted gangs: replacements, second passes, and the workload
// slices that take their place. Called by OfflineScheduler.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <vector>

#include "actors/engine/local_engine.h"
#include "model/held_at_start.h"
#include "model/withdrawals.h"

namespace tessera::core {

/// A Replace for each gang that has pods on broken hosts, or whose second pass is due.
/// `listed`: of the gangs that have status.unhealthyNodes, or else of the others.
std::vector<Input> replace_inputs(const Definitions& definitions, const config::Profile& profile,
                                  bool listed);

/// The slice as it begins: with what it keeps of the admitted gang `old`. Null: it is planned like
/// any waiting workload, since it asks for other pods, or a host of `old` is no leaf any more.
std::shared_ptr<const Workload> as_successor(const PlanContext& context, const Workload& slice,
                                             const Admitted& old);

/// The decision on such a slice, once the engine has settled. Does not name the workload.
Decision slice_decision(const PlanContext& context, const Admitted& slice,
                        const CycleRecords& records);

/// Of slices that replace the same workload, only the latest may hold nodes. Returns the others by
/// their positions, each with a gate that says so.
std::map<std::size_t, std::shared_ptr<const Workload>> outdated_slices(
    const Inventory& inventory, const std::vector<std::size_t>& positions);

}  // namespace tessera::core
