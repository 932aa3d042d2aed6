// SPDX-License-Identifier: Apache-2.0
// The cluster of `tessera generate cluster`: equal racks in equal blocks, and equal queues.
//
// Equal plans give equal bytes. Needs constant memory.
#pragma once

#include <cstdint>

#include "output/text/table.h"

namespace tessera::app {

struct ClusterPlan {
  std::int64_t racks = 1, trays = 18, gpus = 4, racks_per_block = 8;
  double down = 0;  // the share of nodes that are not ready
  std::int64_t queues = 0;
  bool preemption = false;  // The queues evict lower priorities, and reclaim their quota.
  bool kwok = false;
  std::uint64_t seed = 1;
};

/// Hands over one JSON line for each object.
void generate_cluster(const ClusterPlan& plan, const output::TextSink& out);

}  // namespace tessera::app
