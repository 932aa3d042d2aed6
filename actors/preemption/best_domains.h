// SPDX-License-Identifier: Apache-2.0
// Narrows the search for victims to the domains that the preemptor would get first.
//
// It applies to a preemptor that needs one domain, has its quota, and either displaces or evicts
// only from its own queue. The candidates of other domains cannot help it, and would all be spared
// in the end. So victims_as_kueue() gives the same answer for these gangs as for all.
#pragma once

#include <functional>
#include <optional>

#include "actors/cache/room_limits.h"
#include "actors/preemption/rules.h"

namespace tessera::core {

using MakeRules = std::function<std::unique_ptr<Rules>(const Contest&)>;

/// Returns the value for Contest::only. It has none if the search cannot be narrowed.
std::optional<std::vector<const Holder*>> holders_of_best_domains(Contest contest,
                                                                  const MakeRules& make,
                                                                  const Evictable& evictable,
                                                                  const RackSource& source);

/// Returns the gangs that have pods in Demand::domains, in ascending order.
std::vector<const Holder*> holders_of_domains(const Contest& contest, const RackSource& source);

}  // namespace tessera::core
