// SPDX-License-Identifier: Apache-2.0
// Which gangs a change of definitions concerns. A Redefine makes every waiting gang enter its queue
// again, so EngineFeed holds one back that concerns none. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "model/inventory.h"

namespace tessera::server {

/// A namespace and the name of a LocalQueue. An empty name stands for the Namespace itself.
using Places = std::set<std::pair<std::string, std::string>>;

/// The Namespaces and LocalQueues that differ. Nothing: the change concerns all gangs. Both must
/// have the same books, as of core::Redefine.
std::optional<Places> changed_places(const core::Inventory& before, const core::Inventory& after);

}  // namespace tessera::server
