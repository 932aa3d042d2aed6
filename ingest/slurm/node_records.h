// SPDX-License-Identifier: Apache-2.0
// Reads what a record says of nodes, under the keys of slurm.conf, scontrol, sinfo
// and their JSON.
#pragma once

#include <string>
#include <string_view>

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

/// "idle~", "MIXED+DRAIN", "drng@". A word that is not known goes to `unknown` and closes the node.
NodeState parse_state(std::string_view text, std::string& unknown);

/// Nodes whose record has a fault take no jobs: nobody knows what runs there.
void read_nodes(Site& site, const Record& record, NodeFacts::Source source);

/// Takes a node of `scontrol show nodes --json`.
Record node_record_of(reader::Value object);

}  // namespace tessera::ingest::slurm
