// SPDX-License-Identifier: Apache-2.0
// How long a trace must be for `tune` to find a gain. Pure.
#pragma once

#include <span>

#include "app/simulate/tune/race.h"
#include "ingest/load/loaded.h"

namespace tessera::app {

/// Returns how many gangs all samples together would need: to fill the cluster, to have enough
/// gangs of the objective's size, and to tell the best candidate's gain from chance.
std::int64_t gangs_needed(std::span<const ingest::TraceEntry> trace, const core::Inventory& cluster,
                          const RacePlan& plan, const RaceResult& result);

}  // namespace tessera::app
