// SPDX-License-Identifier: Apache-2.0
// Topologies made from node labels when the input names none, and the usual names of well-known
// labels.
//
// The levels are region, zone, one family of fabric labels, the NVLink label and the host. Called
// by ingest/link/topologies.cpp; pure, any thread. Never mixes two families of labels, and never
// splits the value of a label. A fabric label that would cut an NVLink domain is no level.
// named_levels.h adds the labels that workloads name.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "topology/domain_tree.h"
#include "topology/text/result.h"

namespace tessera::topology {

struct DerivedTopology {
  TopologySpec spec;               // named "default"
  std::vector<std::string> notes;  // for people: the family that was taken, and missing labels
};

/// Only usable nodes decide. Every node can take the pods that require no level which it lacks.
DerivedTopology derive_topology(std::span<const NodeRecord> nodes);

/// The keys whose values say whether the NVLink domain of a usable node lies under one switch, and
/// whether it is a zone of its own.
std::vector<Symbol> nesting_keys(const Labels& labels);

/// True if only the keys of labels and the values of nesting_keys() decide which levels these nodes
/// get: no other values, and not how many nodes are alike.
bool derives_from_samples(std::span<const NodeRecord> nodes);

/// Returns nvidia.com/gpu.clique.
Symbol clique_label();
bool is_nvlink_label(Symbol label);

/// The label of the level that stands for NVLink domains: the clique, else the finest rack.
std::optional<Symbol> nvlink_level(const TopologySpec& topology);

/// Returns the level that reports call a rack: that of NVLink, or else the last above the host. It
/// is -1 if the host is the only level.
int rack_level(const TopologySpec& topology);

/// For notes: the level `above` cuts domains of `label` in two. It must do so.
std::string cut_note(Symbol label, Symbol above, std::span<const NodeRecord> nodes);
std::string missing_label_note(const std::string& labels, const std::vector<std::string>& nodes);

/// For notes: "a, b, c and 4 more".
std::string folded_names(const std::vector<std::string>& names);

/// The usual word for a well-known label ("rack", "block", "zone"), or an empty text.
std::string default_alias(std::string_view label);

/// Fills in the alias and the display label of each level that has none. If two levels would get
/// one alias, the finer one gets it. A clique is shown by the value of
/// network.topology.nvidia.com/accelerator if a node has that label.
void add_default_names(TopologySpec& topology, std::span<const NodeRecord> nodes);

}  // namespace tessera::topology
