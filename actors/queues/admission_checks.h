// SPDX-License-Identifier: Apache-2.0
// What both orders of planning (Sequential, Rounds) decide in the same way: the checks that a
// placed workload waits for, and the decision on a workload that no queue takes.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "actors/queues/directory.h"

namespace tessera::core {

/// The admission checks that a placed workload still waits for: one of its flavors requires the
/// check, and the check is not ready.
std::vector<std::string> open_checks(const Workload& workload, const PlanQueue& queue,
                                     const std::vector<PodSetDecision>& pod_sets);
std::vector<std::string> open_checks(const Workload& workload, const PlanQueue& queue,
                                     const Admission& held);
/// The same for the flavors that `uses` accepts.
std::vector<std::string> open_checks(const Workload& workload, const PlanQueue& queue,
                                     const std::function<bool(const std::string&)>& uses);

/// Returns the queue without the flavors whose nodes must be ordered. Returns nothing if it has no
/// such flavor, or no other one for some resource.
std::optional<PlanQueue> with_existing_nodes(const PlanQueue& queue,
                                             std::span<const Flavor> flavors);

/// The decision on a workload that stands in no queue. Does not name the workload.
Decision unplanned(const Directory::Entry& entry);

}  // namespace tessera::core
