// SPDX-License-Identifier: Apache-2.0
// Ungating: which gated pod of a pod set goes to which domain of its assignment.
//
// Pure. By rank where all ranks are valid; else greedy for the whole pod set, with the reason.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "ingest/drafts/owner_forest.h"
#include "output/json/assignment.h"

namespace tessera::output {

inline constexpr std::string_view kTopologyGate = "kueue.x-k8s.io/topology";

struct Ungating {
  std::string_view order;  // "rank", or why ranks do not hold
  std::vector<std::pair<const ingest::PodObject*, const AssignedDomain*>> pods;
};

/// `pods`: those of the pod set that have not ended, in the order of the input; at least one.
/// `count`: its admitted pods. Fails if the first pod has an index offset that is no integer.
/// A pod whose host is `unhealthy` stays gated.
Result<Ungating> ungate(const solver::Gang& gang, std::size_t pod_set, std::int64_t count,
                        const Assignment& assignment, ingest::PodSpan pods,
                        const std::vector<std::string>& unhealthy);

}  // namespace tessera::output
