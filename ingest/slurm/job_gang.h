// SPDX-License-Identifier: Apache-2.0
// The gang of a job: one pod for each node, held together as Slurm's topology plugin would hold
// them (docs/guide/slurm.md).
//
// What sbatch would refuse throws Fault. What is not honoured is added to the job.
#pragma once

#include <vector>

#include "ingest/slurm/layouts.h"

namespace tessera::ingest::slurm {

/// `pods`: all nodes of the job. `among`: hosts that it must have besides others.
solver::Gang gang_of(Job& job, const Layout& layout, solver::PodSet pods,
                     const std::vector<topology::AskedText>& among);

}  // namespace tessera::ingest::slurm
