// SPDX-License-Identifier: Apache-2.0
// Completes a Grouping for `tessera group`: what no rule made is a gang too.
//
// Called by the linking step with Keep::kEverything.
#pragma once

#include "ingest/groups/grouping.h"

namespace tessera::ingest {

/// Adds a draft for each Workload object and PodGroup of KAI that stands for no draft. `positions`:
/// in Inventory::workloads, of the context's Workload objects and then of its PodGroups.
void add_object_gangs(const ReadContext& context, const std::vector<std::size_t>& positions,
                      Grouping& grouping);

}  // namespace tessera::ingest
