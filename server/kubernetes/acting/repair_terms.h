// SPDX-License-Identifier: Apache-2.0
// Says how far the planner may go to repair the open slots of a gang. `now` is a wall time.
#pragma once

#include "server/kubernetes/acting/census.h"

namespace tessera::kubernetes {

core::RepairTerms repair_terms(const SlotTracker& slots, const Census& pods,
                               const core::GangCondition& condition,
                               const core::GangProgress& progress, const config::Profile& profile,
                               std::int64_t now);

}  // namespace tessera::kubernetes
