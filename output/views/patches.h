// SPDX-License-Identifier: Apache-2.0
// `schedule -o patch`: a merge patch for each gated pod of an admitted workload whose gate goes
// away. Pure.
#pragma once

#include <span>
#include <vector>

#include "actors/explain/cluster_view.h"
#include "ingest/load/loaded.h"
#include "model/decision.h"
#include "output/text/table.h"

namespace tessera::output {

/// `input`: loaded with Keep::kGangs. Admitted are the workloads of the input that say so, and
/// those that `decisions` place. A JSON line a pod, in the order of the input. Returns what is
/// wrong.
std::vector<Error> write_patches(const ingest::Loaded& input, const core::ClusterView& cluster,
                                 std::span<const core::Decision> decisions, const TextSink& out);

}  // namespace tessera::output
