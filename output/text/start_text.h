// SPDX-License-Identifier: Apache-2.0
// The words for estimated starts and reservations.
#pragma once

#include <string>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"

namespace tessera::output {

/// "2026-01-01T12:00:00Z (in 1h0m), if job/first keeps its limit; nvl-1 and nvl-2 are reserved"
std::string start_text(const core::ClusterView& cluster, const core::EstimatedStart& start);

/// "its limit is at most 3600 seconds (1h0m)"
std::string longest_limit_text(const core::HeldBack& held_back);

/// A guess gives no time, since that time recedes for as long as the gang waits.
std::string start_sentence(const core::ClusterView& cluster, const core::EstimatedStart& start);

}  // namespace tessera::output
