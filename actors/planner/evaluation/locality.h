// SPDX-License-Identifier: Apache-2.0
// Compares the domains of a placement with the fewest that its pods would need on the empty,
// healthy cluster (docs/guide/topology.md).
//
// Pods without GPUs do not count beside pods with GPUs. The fewest is exact for equal pods, and
// otherwise an estimate from the pod set with the most GPUs. It is never above the domains in use.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "actors/capacity/cluster.h"
#include "config/profile.h"
#include "model/decision.h"
#include "model/rack_count.h"
#include "model/workload.h"

namespace tessera::core {

struct PlacedGang {
  const solver::Gang& gang;
  std::span<const PodSetDecision> pod_sets;
  std::span<const Flavor> flavors;
  const Cluster& cluster;
};

RackCount count_racks(const PlacedGang& placed);

/// Returns a rejection with Obstacle::kScattered if some part of the gang has more domains of its
/// preferred level than it would need without the spares.
std::optional<FlavorRejection> scattering(const PlacedGang& placed);
bool is_scattering(const FlavorRejection& rejection);
/// Returns a clause such as "it could start now in 5 domains of the level rack, and waits for 3".
std::string scattering_text(const FlavorRejection& rejection);

/// Returns the time until which a new gang accepts only the fewest domains, or INT64_MIN if that is
/// over by `now`.
std::int64_t insists_until(const Workload& workload, const config::Profile& profile,
                           std::int64_t now);

}  // namespace tessera::core
