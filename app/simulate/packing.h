// SPDX-License-Identifier: Apache-2.0
// How well a cluster is packed, and how another profile would pack the same workloads
// (`tessera compare`).
//
// A rack is a domain of topology::rack_level(). Pure functions.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/explain/cluster_view.h"
#include "actors/planner/evaluation/engine_options.h"
#include "output/html/report.h"

namespace tessera::app {

/// A rack that several flavors or topologies show counts once.
struct Room {
  std::int64_t gpus = 0, free_gpus = 0;
  std::int64_t startable16 = 0;    // segments of 16 free hosts in one rack
  std::int64_t stranded_gpus = 0;  // free GPUs on hosts that are partly used
  std::int64_t racks_in_use = 0;
  std::vector<std::int32_t> rack_of_node = {};  // -1: it is in none
};

Room room_of(const core::ClusterView& cluster);

struct Packing {
  std::string name;
  Room room;
  /// For each compared workload, the racks that it spans. Nothing: it is not placed.
  std::vector<std::optional<std::int64_t>> racks = {};
};

/// The workloads that hold nodes by an admission or by bound pods, in the order of admission.
struct Observed {
  std::vector<std::string> workloads;  // keys
  Packing packing;
  std::int64_t without_nodes = 0;  // admitted workloads whose nodes are not known
};

Observed observe_packing(const core::Inventory& inventory, const core::ClusterView& cluster);

/// Empties the cluster of these workloads, and places them one by one without quota.
Packing pack_again(core::Inventory inventory, const std::vector<std::string>& workloads,
                   core::EngineOptions options);

output::Report packing_report(const Observed& observed, const std::vector<Packing>& others);

}  // namespace tessera::app
