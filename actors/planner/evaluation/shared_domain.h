// SPDX-License-Identifier: Apache-2.0
// Chooses a domain for the first of several gangs that should share one.
#pragma once

#include "actors/planner/evaluation/plan_context.h"
#include "actors/queues/window.h"

namespace tessera::core {

/// Returns a domain that also has room for the gangs that are expected to follow. For a
/// ComputeDomain, these are its numNodes, or else the gangs that wait in `windows`. A gang that is
/// alone in its ComputeDomain gets a domain too, unless its own levels keep it in one.
std::optional<Symbol> domain_for_all(const PlanContext& context, const Workload& workload,
                                     const PlanQueue& queue, const SiblingRule& rule,
                                     const std::vector<Window>& windows);

}  // namespace tessera::core
