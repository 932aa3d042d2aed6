// SPDX-License-Identifier: Apache-2.0
// Finds the nodes for a pod set that needs no quota, such as the launcher of an MPIJob. No resource
// leads it to a flavor. These functions are pure.
#pragma once

#include "actors/flavors/flavor_walk.h"

namespace tessera::core {

/// Returns true if pod set `i` has no flavor after the walk, and may get one without a request.
bool may_take_any_flavor(const FlavorProblem& problem, const FlavorChoice& choice, std::size_t i);

/// Tries all nodes if its queue has a flavor without a topology, then the flavors of its gang, and
/// then those of its queue. If none suits the pod set, it is left without a topology flavor.
void take_any_flavor(const FlavorProblem& problem, const PassedOver& passed_over, std::size_t i,
                     FlavorChoice& choice);

}  // namespace tessera::core
