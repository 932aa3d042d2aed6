// SPDX-License-Identifier: Apache-2.0
// The words for estimated starts and reservations.
#pragma once

#include <string>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"

namespace tessera::output {

/// "2026-01-01T12:00:00Z (in 1h0m), if job/first keeps its limit; nvl-1 and nvl-2 are reserved"
std::string start_text(const core::ClusterView& cluster, const core::EstimatedStart& start);

/// "(checked) its limit is at most 3600 seconds (1h0m)"
std::string longest_limit_text(const core::HeldBack& held_back);

}  // namespace tessera::output
