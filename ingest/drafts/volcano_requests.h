// SPDX-License-Identifier: Apache-2.0
// Volcano's network tiers as levels, and the labels and annotations by which objects of other kinds
// ask Volcano for a tier or a gang.
//
// Called by the rules of kinds. A request that a shape cannot express is named as not honoured.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ingest/drafts/constraints.h"

namespace tessera::ingest {

/// The topology that Volcano's HyperNodes make: a level for each tier.
inline constexpr std::string_view kHyperNodeTopology = "hypernodes";
inline constexpr std::string_view kVolcanoMinMember = "scheduling.volcano.sh/group-min-member";

/// The label that nodes get for a tier. Tier 1 is the closest.
std::string tier_label(std::int64_t tier);

/// The level of a tier: the highest of the HyperNodes up to it; without HyperNodes, so many levels
/// above the host in the only topology.
std::string tier_level(const Reading& in, std::int64_t tier);

/// The level that a field names, of the HyperNodes if there are any. `soft`: it is only preferred.
SharedTopology tier_constraint(Reading& in, const Cursor& level, bool soft);

/// True if the metadata of a pod template asks for a network tier.
bool asks_for_tier(reader::Value metadata);

/// Gives the shape the tiers that the object and its templates ask for, and names a
/// minimum that differs from the shape's `least_pods`.
void add_volcano_requests(Reading& in, GangShape& shape, std::int64_t least_pods);

}  // namespace tessera::ingest
