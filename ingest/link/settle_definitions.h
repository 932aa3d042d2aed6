// SPDX-License-Identifier: Apache-2.0
// Settles nodes and definitions before workloads are linked: order, caps, trees of queues,
// topologies.
//
// The loader calls it once; the server calls it whenever definitions change.
#pragma once

#include "config/settings.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// Sorts nodes and definitions by name.
void sort_records(core::Inventory& inventory);

/// `has_topology`: there is a Topology, readable or not, so that none is derived.
void settle_definitions(ReadContext& context, const config::Settings& settings, bool has_topology,
                        bool warns_of_nodes);

}  // namespace tessera::ingest
