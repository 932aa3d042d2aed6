// SPDX-License-Identifier: Apache-2.0
// Where another scheduler has put the pods of a gang that the server placed, the placement yields,
// so that each pod is counted once. Pure.
#pragma once

#include <memory>
#include <vector>

#include "model/workload_state.h"
#include "server/objects/cluster_objects.h"

namespace tessera::live {

/// The admission of `gang`, in which each pod that runs elsewhere has taken the place of one that
/// has no node. Null: nothing moves. `pods` are the gang's bound pods.
std::shared_ptr<const core::Admission> admission_at_pods(const core::WorkloadState& gang,
                                                         std::vector<const core::PodRecord*> pods,
                                                         const Nodes& nodes);

}  // namespace tessera::live
