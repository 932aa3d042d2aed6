// SPDX-License-Identifier: Apache-2.0
// Gives a preemptor its Patience for the victims that it has found.
#pragma once

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

Patience patience_of(const PlanContext& context, const Workload& workload, const Preemption& found);

/// Returns the part of a refused gang that has no room or no quota, above 0 and at most 1.
double lacking_part(const Attempt& attempt);

/// Returns the patience of the gang if it has not ended yet, and otherwise null.
std::shared_ptr<const Patience> open_patience(const PlanContext& context, const WindowItem& gang,
                                              Preemption found, double lacking = 1,
                                              std::optional<QuotaNode> keeps_quota_in = {});

/// Returns the patience from the last search of the gang's shape, for the part that it lacks now.
/// The result is null if that or one of the victims has ended, so that the gang needs a new search.
std::shared_ptr<const Patience> lasting_patience(const PlanContext& context, const WindowItem& gang,
                                                 double lacking);

/// Returns the gangs that were admitted just now and that its search would take first, or none if
/// they cannot hold all the room that it lacks. The queue is a ClusterQueue.
std::set<GangId> new_admissions_in_its_way(const PlanContext& context, const Workload& gang,
                                           const PlanQueue& queue);

}  // namespace tessera::core
