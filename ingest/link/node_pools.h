// SPDX-License-Identifier: Apache-2.0
// Keeps KAI's workloads on the nodes of their node pool (docs/reference/workload-kinds.md).
#pragma once

#include "ingest/link/link.h"

namespace tessera::ingest {

/// Adds JobMarks::node_pool to the filters of the pod sets and of the seats. `label` is the key of
/// the label that names a pool.
void restrict_to_node_pools(const std::string& label, std::vector<core::Workload>& workloads,
                            LinkedWorkloads& linked);

}  // namespace tessera::ingest
