// SPDX-License-Identifier: Apache-2.0
// Lists of the nodes that a gang avoids, because its pods could not start there.
#pragma once

#include <string>
#include <vector>

#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Returns the nodes of the first pods. The length of the list is limited.
std::vector<std::string> nodes_of(const std::vector<const Pod*>& pods);
std::vector<std::string> nodes_of_stuck_pods(const Members& pods);
void add_suspects(const std::vector<std::string>& nodes, core::GangFacts& facts);

}  // namespace tessera::kubernetes
