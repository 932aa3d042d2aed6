// SPDX-License-Identifier: Apache-2.0
// From the links of a fabric to paths that nest.
//
// Switches over the same children are one domain, as in a fat tree. Any other second way up is
// reported with both paths, and the first counts. Links in a circle, and links to a switch that no
// line defines, give no level and are named.
#pragma once

#include <vector>

#include "ingest/slurm/site.h"

namespace tessera::ingest::slurm {

struct SwitchPaths {
  Hosts hosts;
  /// By level from the top, then by host. The leaf switch of a shorter path is repeated.
  std::vector<std::vector<Symbol>> levels;
};

/// The units have different names.
SwitchPaths switch_paths(const Site& site, const WrittenLayout& tree);

}  // namespace tessera::ingest::slurm
