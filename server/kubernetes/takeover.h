// SPDX-License-Identifier: Apache-2.0
// What a new leader takes over from the Gangs that it finds (docs/internals/kubernetes.md). Pure.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "server/kubernetes/mirror.h"

namespace tessera::kubernetes {

/// An order for each record that has a gang. Gangs with a released pod are booked first, and then
/// the others by descending term. One of the others that no longer fits is evicted, and so is a
/// gang whose job now has other pod sets. `gangs`: by the key of their records.
std::vector<core::GangOrder> adoptions(const Mirror& mirror,
                                       const std::unordered_map<std::string, live::GangPtr>& gangs);

}  // namespace tessera::kubernetes
