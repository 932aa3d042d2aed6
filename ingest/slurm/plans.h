// SPDX-License-Identifier: Apache-2.0
// The nodes that Slurm's backfill scheduler keeps free for pending jobs, and who may use them
// nevertheless (topology/nodes/planned_taint.h).
#pragma once

#include "ingest/slurm/machines.h"

namespace tessera::ingest::slurm {

/// Taints each planned node with its earliest plan. Returns false if there is no such node.
bool mark_planned_nodes(const Site& site, const Machines& machines);

/// Opens the job's own plan to its workload. A job that can start at once also gets all plans that
/// begin after its time limit.
void tolerate_plans(const Job& job, std::optional<std::int64_t> now, core::Workload& workload);

}  // namespace tessera::ingest::slurm
