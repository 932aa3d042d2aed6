// SPDX-License-Identifier: Apache-2.0
// Which topologies the engine gets: those of the input, then those of the configuration, else one
// derived from node labels. KAI's end at the hosts, also if the input
// leaves that level out.
//
// Called by the loader once everything is read and nodes are sorted by name. Workloads are linked
// against a derived topology without the levels that they name, so that none depends on another.
#pragma once

#include <string>
#include <vector>

#include "config/settings.h"
#include "ingest/objects/read_context.h"
#include "topology/named_levels.h"

namespace tessera::ingest {

/// `named_by_input`: the input holds a Topology, readable or not, so that none is derived.
void settle_topologies(ReadContext& context, const config::Settings& settings, bool named_by_input);

/// After settle_topologies(): lets every topology end at the host, and gives a flavor without a
/// topology one of hosts alone. Then each admission names a node for each pod.
void assign_every_pod_a_node(core::Inventory& inventory);

bool has_derived_topology(const core::Inventory& inventory);

/// The levels that the workload names, each once. None if it is finished or invalid.
std::vector<topology::NamedLevel> named_levels(const core::Workload& workload);

}  // namespace tessera::ingest
