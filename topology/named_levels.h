// SPDX-License-Identifier: Apache-2.0
// Adds the labels that workloads name as levels to a derived topology.
//
// Called when the workloads are known; pure, any thread. The levels that the topology has stay,
// with their aliases and in their order. No added level cuts an NVLink domain or a domain of
// another named level. The order of the names does not change the result.
#pragma once

#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "topology/domain_tree.h"

namespace tessera::topology {

/// A level as a workload names it: a label or an alias.
struct NamedLevel {
  Symbol name;
  Symbol inside = {};  // a level that the workload takes to be coarser; empty: none

  friend bool operator==(const NamedLevel&, const NamedLevel&) = default;
  friend bool operator<(const NamedLevel& a, const NamedLevel& b) {
    return a.name != b.name ? ByText()(a.name, b.name) : ByText()(a.inside, b.inside);
  }
};

/// The labels of usable nodes, each by its own name and by its default_alias().
using CarriedLabels = std::unordered_map<Symbol, Symbol>;
CarriedLabels carried_labels(std::span<const NodeRecord> nodes);

/// Passes over names that no usable node carries. Returns notes for people: the new levels, the
/// nodes that lack one, and each label that is cut or cannot be a level.
std::vector<std::string> add_named_levels(TopologySpec& derived, std::span<const NodeRecord> nodes,
                                          std::span<const NamedLevel> named);

}  // namespace tessera::topology
