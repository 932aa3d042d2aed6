// SPDX-License-Identifier: Apache-2.0
// The fields that a PodGroup of scheduling.k8s.io shares with `spec.scheduling` of a Job. `spec` is
// the map that holds them.
#pragma once

#include "ingest/drafts/shapes.h"

namespace tessera::ingest {

/// Returns the required level, or null.
SharedTopology core_constraint(Reading& in, const Cursor& spec);
bool is_disrupted_as_whole(const Cursor& spec);
/// Pods use a claim of their group by naming it too, so it is counted for each pod. That is right
/// for the channel of a ComputeDomain, and too much for any other device.
void note_group_claims(Reading& in, const Cursor& spec);

}  // namespace tessera::ingest
