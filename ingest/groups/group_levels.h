// SPDX-License-Identifier: Apache-2.0
// Finds the topologies and levels that the groups of a gang tree name.
//
// Called by the linking step, when all topologies are known. A level may be named by its label, its
// alias or its display label; afterwards it is the label. A name that does not exist makes the
// workload Invalid. Levels that add nothing are told in warnings.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// The topology for levels that are written without one. Of those that have all these levels: one
/// that the gang names elsewhere, else the first of its queue's flavors, else the first. Null: the
/// input has none.
const topology::TopologySpec* own_topology(const core::Inventory& inventory,
                                           const core::Workload& workload);

/// Without any topology in the input, names are not checked: it may exist in the cluster.
void resolve_group_levels(ReadContext& context, const ObjectHeader& header, WrittenLevels& written,
                          core::Workload& workload);

/// Returns null unless the workload names a LocalQueue whose ClusterQueue exists.
const core::ClusterQueueRecord* cluster_queue_of(const core::Inventory& inventory,
                                                 const core::Workload& workload);

/// Returns true if every flavor that the workload may get has this topology.
bool is_only_topology(const topology::TopologySpec& topology, const core::Inventory& inventory,
                      const core::Workload& workload);

}  // namespace tessera::ingest
