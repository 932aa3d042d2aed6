// SPDX-License-Identifier: Apache-2.0
// Which refused gangs an update of nodes or pods could help (docs/internals/engine.md).
//
// The answer errs only on one side: a gang may be woken in vain, but none that could now start is
// left waiting. No placement is searched. The sequential order uses this; a round wakes all gangs.
//
// - A resource matters only if the gang's pods could run short of it on that node. A pod of 10
//   millicores does not wake a gang whose pods are limited by GPUs.
// - A label, a taint or a cordon matters only if it changes whether the pods may use the node.
// - A gang that may preempt stays asleep while no domain could hold it, even without all gangs that
//   it may evict. If it was refused for quota, it is still woken when quota is released, so that
//   its reason stays current.
// - A node that comes, goes or moves, a change of spares, and a pod that owns an exclusive domain
//   count for every gang.
// - Every change counts for a preemptor in a KAI Queue, since the shares follow the size of the
//   cluster.
// - A gang with a required rule about its siblings is woken by each change of a node, and by the
//   pods of its namespace that no admission stands for.
// - A preemptor that was refused during a reservation or another preemption has a provisional
//   refusal. It is woken if that is outdated, if a node's health changes, or if the change may move
//   a reservation.
#pragma once

#include <span>
#include <vector>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// Provisional refusals are outdated if an admission, an eviction or a reservation has changed
/// since the last update, or may change in this cycle.
enum class Provisional : std::uint8_t { kCurrent, kOutdated };

/// The changes are applied, and the promises of the last plan are still booked.
std::vector<SleeperId> helped_by(const CapacityChanges& changes, Provisional provisional,
                                 std::span<const Sleeper> sleepers, const PlanContext& context);

}  // namespace tessera::core
