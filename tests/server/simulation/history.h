// SPDX-License-Identifier: Apache-2.0
// A history is one random life of a cluster with two replicas. Its seed chooses the cluster, the
// Jobs, the rates of the faults and every delay.
#pragma once

#include "tests/server/simulation/network.h"

namespace tessera::simulation {

struct Outcome : Findings {
  std::string log;  // every request and every event of the history
};

Outcome run_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);
/// Plays a history in which Kueue runs, and all queues are delegated.
Outcome run_delegated_history(std::uint64_t seed);
/// Plays a history in which gangs order their nodes from an autoscaler.
Outcome run_provisioning_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);

}  // namespace tessera::simulation
