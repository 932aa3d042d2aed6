// SPDX-License-Identifier: Apache-2.0
// Finds the gangs of a turn that leave or take a handover (docs/guide/long-jobs.md). Scheduler
// calls this before its engine decides, and journals the result.
#pragma once

#include "actors/gangs/handovers.h"
#include "server/objects/workload_store.h"

namespace tessera::server {

struct SuccessionTurn {
  const config::Profile& profile;
  std::int64_t now = 0;
  bool reports_starts = false;     // Otherwise nothing need say that the pods of a gang are ready.
  bool has_new_handovers = false;  // Any waiting gang may find one.
};

/// Returns the handovers that have changed.
core::HandoverList hand_over(core::Handovers& handovers, live::WorkloadStore& gangs,
                             const SuccessionTurn& turn);

/// Adds the handovers of an earlier leader, except those that an adopted gang has taken since.
void inherit_handovers(core::Handovers& handovers, const core::HandoverList& earlier,
                       const live::WorkloadStore& gangs);

}  // namespace tessera::server
