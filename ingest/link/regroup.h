// SPDX-License-Identifier: Apache-2.0
// Gives some pod sets of a linked workload a group of their own, so that a level can hold for them
// alone.
//
// Called by together.cpp. Pod sets keep their names. Those of a Workload object keep their order
// too, so the group also takes the pod sets between them.
#pragma once

#include <set>
#include <string>

#include "model/workload.h"

namespace tessera::ingest {

using PodSetNameSet = std::set<std::string>;

/// The smallest group with these pod sets and with all pods of the gang that run. It is made if the
/// minima stay the same by that, and a flat gang becomes a tree. Null: a tree cannot say what the
/// flat gang asks for.
solver::GangGroup* group_of_pod_sets(const PodSetNameSet& names, core::Workload& workload);
/// The same, but the group has no required level yet. The levels, slices and minima of a flat gang
/// move into its leaves, and its preferred node affinity no longer counts.
solver::GangGroup* group_without_level(const PodSetNameSet& names, core::Workload& workload);

}  // namespace tessera::ingest
