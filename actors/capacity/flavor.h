// SPDX-License-Identifier: Apache-2.0
// Flavor: a ResourceFlavor with the topology it names, and which pod sets it may serve.
//
// Built once for each Inventory by resolve_flavors(). Indexes are FlavorId, in byte order of names.
// Immutable, read on any thread. Does not know quota or capacity.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/decision.h"
#include "model/inventory.h"

namespace tessera::core {

enum class FlavorId : std::uint32_t {};
inline std::size_t index(FlavorId id) { return static_cast<std::size_t>(id); }

/// In a cluster, the pods that need no flavor are placed with this one, which has all nodes. No
/// queue or admission names it, and it sorts behind all valid names.
inline constexpr std::string_view kAnyNodeFlavor = "~any-node";

struct Flavor {
  FlavorRecord record;
  Symbol name;  // record.name
  std::optional<topology::TopologySpec>
      topology;  // of a topology flavor; absent when it does not exist
  /// Its nodes come on request and its topology is derived, so they may bring further levels.
  bool awaits_levels = false;

  bool topology_aware() const { return !record.topology.empty(); }
  bool is_any_node() const { return record.name == kAnyNodeFlavor; }
};

/// The flavors of the input, sorted by name. An input without flavors has one, `default`, that
/// matches every node. The topology of a flavor is the one with the name that the flavor gives; if
/// the input has no Topology at all, the derived one; else it is missing.
std::vector<Flavor> resolve_flavors(const Inventory& inventory);

/// Returns true if this label of a node decides about its flavors or its domains, or names one.
bool is_placing_label(Symbol label, std::span<const topology::TopologySpec> topologies,
                      std::span<const Flavor> flavors);
/// The keys whose values differ, or that only one side has.
std::vector<Symbol> changed_labels(const topology::Labels& before, const topology::Labels& after);

/// The flavor of that name, if any.
std::optional<FlavorId> find_flavor(std::span<const Flavor> flavors, std::string_view name);

/// Returns true if the pod set, or a group that contains it, names a level.
bool asks_for_level(const solver::Gang& gang, std::size_t pod_set);

/// Why a flavor cannot serve a pod set (the first cause in Kueue's order); nothing if it can.
/// `flavor` and `pod_set` of the answer are not filled. `implied`: the queue has topology flavors
/// only. `own_resources`: some requested resource of the group is requested by
/// the pods themselves, not made by a transformation.
std::optional<FlavorRejection> mismatch(const Flavor& flavor, const solver::Gang& gang,
                                        std::size_t position, bool implied, bool own_resources);

}  // namespace tessera::core
