// SPDX-License-Identifier: Apache-2.0
// The taint of a node that Slurm keeps free for a pending job. Its value is the start of that job
// in seconds since the epoch, or 0 if that is unknown. It ends by itself, so no job fails by it.
#pragma once

#include <algorithm>
#include <string_view>

#include "topology/nodes/node_filter.h"
#include "topology/nodes/node_record.h"

namespace tessera::topology {

inline constexpr std::string_view kPlannedTaint = "slurm/planned";

inline bool is_plan(const Taint& taint) { return taint.key.view() == kPlannedTaint; }

inline Toleration toleration_of_all_plans() {
  return {AskedText(kPlannedTaint), TolerationOperator::kExists, {}, {}, {}};
}

inline bool is_planned(const NodeRecord& node) {
  return std::any_of(node.taints.begin(), node.taints.end(), is_plan);
}

}  // namespace tessera::topology
