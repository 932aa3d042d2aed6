// SPDX-License-Identifier: Apache-2.0
// Texts of KEY=VALUE: slurm.conf, topology.conf, and what `scontrol show` prints of nodes,
// partitions and the topology.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

/// True if a line begins with NodeName=, SwitchName=, SelectType= or the like.
bool has_conf_lines(Lines text);

/// `topology`: the name of the topology in it; empty: its kind names it.
void read_conf(Site& site, Lines text, const std::string& topology = {});

/// "18,36": each further size is the first times a power of two.
std::set<std::int64_t> read_block_sizes(const Field& sizes);

}  // namespace tessera::ingest::slurm
