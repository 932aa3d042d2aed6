// SPDX-License-Identifier: Apache-2.0
// The domains in which a decision puts the pods of a pod set, as a topologyAssignment names them.
// Pure.
#pragma once

#include "actors/explain/cluster_view.h"
#include "model/decision.h"
#include "output/json/assignment.h"

namespace tessera::output {

/// The assignment of one placed pod set as domains: hostnames, or whole paths above the host level.
Assignment assignment_of(const core::ClusterView& cluster, const core::PodSetDecision& pod_set);
/// The same of an admission. The pod set has levels.
Assignment assignment_of(const core::PodSetAssignment& pod_set);

}  // namespace tessera::output
