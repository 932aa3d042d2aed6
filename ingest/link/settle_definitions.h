// SPDX-License-Identifier: Apache-2.0
// Settles nodes and definitions before workloads are linked: order, caps, trees of queues,
// topologies.
//
// The loader calls it once; the server calls it whenever definitions change.
#pragma once

#include "config/settings.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// By name.
void sort_nodes(core::Inventory& inventory);
void sort_definitions(core::Inventory& inventory);

/// The nodes are sorted. `has_topology`: there is a Topology, readable or not, so that none is
/// derived.
void settle_definitions(ReadContext& context, const config::Settings& settings, bool has_topology,
                        bool warns_of_nodes);

}  // namespace tessera::ingest
