// SPDX-License-Identifier: Apache-2.0
// What is in use on Slurm's nodes, as bound pods, and the sizes that no file tells.
//
// A running job is a pod on each of its nodes. What a node reports beyond its jobs is one more pod.
// Where a busy node does not say how much is in use, all of it is, with a warning.
#pragma once

#include "ingest/slurm/machines.h"

namespace tessera::ingest::slurm {

// Of Slurm's jobs.
inline constexpr const char* kApiVersion = "slurm.tessera.dev/v1alpha1";
inline constexpr const char* kNamespace = "slurm";

/// A node that does not say how much of a resource it has gets `largest`: the most that a job asks.
void assume_sizes(const Site& site, const Machines& machines, const Amounts& largest);

/// The jobs have their final names.
void add_usage(const Site& site, const Machines& machines);

}  // namespace tessera::ingest::slurm
