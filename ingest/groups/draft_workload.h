// SPDX-License-Identifier: Apache-2.0
// From a draft to the workload that the engine takes, and back for `tessera group`.
//
// Called by the linking step. A draft whose pod sets say everything becomes a flat gang, which is
// placed by Kueue's rules; any other a gang tree with a pod set for each leaf.
#pragma once

#include "ingest/drafts/gang_draft.h"

namespace tessera::ingest {

struct DraftedWorkload {
  core::Workload workload;  // without name and priority
  bool of_pods = false;     // its pod sets are the given pods that wait
  bool settled = false;     // nothing of it waits
};

/// Adds to `gang.invalid` what is wrong with its levels.
DraftedWorkload workload_of_draft(ReadContext& context, GangDraft& gang,
                                  const config::KindSettings& settings);

/// The shape of a gang that was read from a Workload or a PodGroup of KAI.
SharedShape shape_of_workload(const core::Workload& workload);

/// Returns true if Tessera schedules the object of the gang, or one of its pods, in a cluster.
bool is_managed(const GangDraft& gang);

}  // namespace tessera::ingest
