// SPDX-License-Identifier: Apache-2.0
// Node causes: every node that a refused unit cannot have, once, under the first cause that
// excludes it.
//
// Called by Explainer, off the decision path. Pure. The cost grows with the nodes of the flavor.
#pragma once

#include <cstddef>
#include <vector>

#include "actors/capacity/flavor.h"
#include "actors/explain/evidence.h"
#include "actors/feasibility/unit_room.h"

namespace tessera::core {

/// Tessera adds rules for devices, node features and node pools to a pod's node selector and
/// affinity. If one of them excludes the leaf, this returns what is true of such nodes, such as
/// "are in another node pool of KAI".
std::string added_rule_text(const solver::FlavorView& view, const solver::FilterClass& filter,
                            std::uint32_t leaf);

/// The nodes of the tree on which no pod of the unit fits, in the order of the causes' texts. Names
/// the first `most_named` of each cause.
std::vector<NodeCause> nodes_without_room(const UnitRoom& now, const Amounts& per_pod,
                                          std::size_t most_named);

/// The nodes that are not in the tree of the flavor.
std::vector<NodeCause> nodes_left_out(const solver::FlavorView& view, const Flavor& flavor,
                                      std::size_t most_named);

/// Held spares, and hosts of domains that a group has to itself.
std::vector<NodeCause> nodes_closed(const solver::FlavorView& view,
                                    const topology::Capacity& capacity, std::size_t most_named);

}  // namespace tessera::core
