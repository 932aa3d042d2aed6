// SPDX-License-Identifier: Apache-2.0
// What the preemptions of a plan mean for gangs, promises and queues
// (docs/internals/preemption.md). Cycle calls these functions when it hands a plan on.
#pragma once

#include "actors/cycle/gang_router.h"

namespace tessera::core {

/// Takes the outcomes of the promised windows out of the plan. Returns the gangs that have started
/// or whose promise has lapsed.
std::vector<GangId> take_promised_turns(Plan& plan, Promises& promises);
/// Gives the preemptors their promises, and begins to evict their victims. Returns true if there is
/// a new victim.
bool take_preemptions(const Plan& plan, GangRouter& router, CycleRecord& record);
/// After a withdrawal, a preemptor may start without its victims, or no longer run and grow.
void spare_needless_victims(const Plan& plan, GangRouter& router, CycleRecord& record);
/// If the gang was losing pods to a preemptor, it holds only the others from now on.
void end_shedding(GangId id, GangRouter& router, CycleRecord& record);

}  // namespace tessera::core
