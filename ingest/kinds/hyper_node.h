// SPDX-License-Identifier: Apache-2.0
// The topology that Volcano's HyperNodes make: a level for each tier.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace tessera::ingest {

inline constexpr std::string_view kHyperNodeTopology = "hypernodes";

/// The label that nodes get for a tier. Tier 1 is the closest.
inline std::string tier_label(std::int64_t tier) {
  return "topology.volcano.sh/tier-" + std::to_string(tier);
}

}  // namespace tessera::ingest
