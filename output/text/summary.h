// SPDX-License-Identifier: Apache-2.0
// Says in full sentences why a workload is not placed, and what would let it start.
#pragma once

#include <string>
#include <vector>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "model/decision.h"

namespace tessera::output {

/// Returns the cause, then the remedies, then the expected start, as one paragraph each.
std::vector<std::string> summary(const core::ClusterView& cluster, const core::Decision& decision,
                                 const core::Evidence& evidence);

}  // namespace tessera::output
