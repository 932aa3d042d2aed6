// SPDX-License-Identifier: Apache-2.0
// Batch: the one way from objects that were read to the inputs of an engine.
//
// The loader has one batch, of all objects. ObjectStore settles the cluster anew when a definition
// changes, and links only the families that a change touches. One thread at a time.
#pragma once

#include <functional>
#include <optional>

#include "config/settings.h"
#include "ingest/link/link.h"

namespace tessera::live {

class Batch {
 public:
  /// The readers fill `context`. Both outlive the batch.
  Batch(ingest::ReadContext& context, const config::Settings& settings)
      : context_(context), settings_(settings) {}

  struct Cluster {
    /// There is such an object, readable or not. So no queue, flavor or topology is made up.
    bool has_queues = false, has_flavors = false, has_topology = false;
    bool warns_of_nodes = false;
    std::function<void()> add_nodes = {};  // those that are no objects: Slurm's
    bool counts_devices = true;            // A server keeps its own DeviceIndex.
  };
  /// The first step, for nodes and definitions: kinds, order, caps, trees of queues, topologies.
  void settle_cluster(const Cluster& cluster);

  /// The second step, for the jobs, pods and Workloads that were read since its last call. Fills
  /// the workloads and pods of the context's inventory.
  ingest::LinkedWorkloads link(ingest::Keep keep = ingest::Keep::kNothing);

 private:
  ingest::ReadContext& context_;
  const config::Settings& settings_;
  std::optional<ingest::Priorities> priorities_;  // from the first link() on
};

/// Nodes and definitions, by name.
void sort_cluster(core::Inventory& inventory);

}  // namespace tessera::live
