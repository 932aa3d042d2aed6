// SPDX-License-Identifier: Apache-2.0
// Layout: one of Slurm's topologies as levels that nest.
//
// A base block is a rack. Where a tree holds all nodes of the blocks, its switches above the racks
// become levels of the block topology too.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

struct Layout {
  struct Level {
    std::string word, alias;     // "block", "rack"
    std::vector<Symbol> values;  // by host
    std::int64_t size = 0;       // of a block or aggregate as Slurm plans it, in nodes; else 0
    std::int64_t spares = 0;
    Symbol label = {};
  };

  std::string name;
  WrittenLayout::Kind kind = WrittenLayout::Kind::kFlat;
  Hosts hosts = {};
  std::vector<Level> levels = {};  // the coarsest first, without the host
  bool forest = false;             // the top level has several domains, and no job spans them
  Symbol member_label = {};        // its nodes have it; empty: it is not of Slurm
};

/// The default one first. A flat one has no hosts yet.
std::vector<Layout> make_layouts(Site& site);

}  // namespace tessera::ingest::slurm
