// SPDX-License-Identifier: Apache-2.0
// `schedule -o slurm`: options of sbatch that put each placed workload on the nodes that it got.
//
// Pure. Every word is safe in a shell.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "output/text/decision_table.h"

namespace tessera::output {

/// A line for each placed workload. Returns a sentence for each workload that gets none,
/// or whose line leaves the choice of nodes to Slurm.
std::vector<std::string> write_sbatch_options(const core::ClusterView& cluster,
                                              std::span<const core::Decision> decisions,
                                              const TextSink& out);

}  // namespace tessera::output
