// SPDX-License-Identifier: Apache-2.0
// The map of a cluster as JSON: what `rackmap` shows, one part at a time
// (docs/reference/http-api.md).
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>

#include "output/text/topology_census.h"

namespace tessera::output {

/// What the map shows. Empty members: the first topology, and all of it.
struct MapScope {
  std::string flavor, level, domain;
  std::string workload;         // Workload::key(): only the racks that it holds or has reserved
  std::string search = {};      // It keeps the racks in whose name or host names this text occurs.
  bool only_unhealthy = false;  // It keeps the racks that have an unhealthy host.
};

/// `uses`: host_uses(). A scope of many hosts gives domains without their hosts. Nothing: there is
/// no such flavor, level or domain.
std::optional<nlohmann::ordered_json> map_json(const core::ClusterView& cluster,
                                               std::span<const Census> censuses,
                                               std::span<const HostUse> uses,
                                               const MapScope& scope);

}  // namespace tessera::output
