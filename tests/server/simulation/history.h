// SPDX-License-Identifier: Apache-2.0
// A history is one random life of a cluster with two replicas. Its seed chooses the cluster, the
// Jobs, the rates of the faults and every delay.
//
// Seven histories in ten have a standing backlog, six have Training, and three each have RareEvents
// and a PodGroup whose replicas change. About a third have a Deployment whose budget covers several
// gangs. In half, the GPU nodes are tainted. Four in ten list a flavor of CPU nodes first, a
// quarter have a second cohort, and two in seven set replacement.protectedGpus. Every fourth has
// IdleChecks, and in every sixth, Jobs claim adapters of two overlapping classes. Another fourth
// have DaemonSet pods in many pages, and a standby whose watch of pods lags by up to 8 seconds.
// Half of their takeovers happen beside 200 events a second.
#pragma once

#include "tests/server/simulation/network.h"

namespace tessera::simulation {

struct Outcome : Findings {
  std::string log;  // every request and every event of the history
};

Outcome run_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);
/// Plays a history that lasts ten times maxWait. Its long Job fails again and again, and its nodes
/// are mended. The network has no faults, so the leader's knowledge stays fresh.
Outcome run_long_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);
/// Plays a history in which Kueue runs, and all queues are delegated.
Outcome run_delegated_history(std::uint64_t seed);
/// Plays a history in which gangs order their nodes from an autoscaler.
Outcome run_provisioning_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);
/// Plays a history in which a team asks for its own racks, after others have kept them busy.
Outcome run_reclaim_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);
/// Plays a history in which the trays of a long Job or JobSet fail as real ones do.
Outcome run_tray_history(std::uint64_t seed);
/// Plays a history in which a long Job is stopped and submitted again.
Outcome run_chain_history(std::uint64_t seed, PlantedBug bug = PlantedBug::kNone);
/// The jobs declare a wait of that many seconds, and the check expects one of a minute.
Outcome run_locality_history(std::uint64_t seed, std::int64_t wait = 60);
/// Plays a history in which the replicas of a service need a rack each. Without `has_rule`, the
/// product is not told so.
Outcome run_spread_history(std::uint64_t seed, bool has_rule = true);
/// A team runs a large Job that fills its quota, and small ones beside it.
Outcome run_team_history(std::uint64_t seed);

}  // namespace tessera::simulation
