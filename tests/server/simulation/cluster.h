// SPDX-License-Identifier: Apache-2.0
// Start here. Cluster: a whole simulated cluster, for random histories and for directed tests
// (docs/internals/simulation.md).
#pragma once

#include <deque>

#include "tests/server/simulation/checker.h"
#include "tests/server/simulation/controllers.h"
#include "tests/server/simulation/replica.h"

namespace tessera::simulation {

struct Cluster {
  explicit Cluster(std::uint64_t seed = 1);

  /// Lets all queues and LocalQueues compete by past use under these options.
  void share_by_use(ReplicaOptions& options);
  /// Returns a number of a ClusterQueue in the stored ledger.
  std::int64_t stored_use(const std::string& queue, const char* key);
  /// At rest, the stored ledger must charge what the Gangs and Workloads hold.
  void check_stored_use();
  /// The nodes of rack "r" are "r-0", "r-1" and so on.
  void add_rack(const std::string& rack, std::int64_t nodes, const std::string& pool = "gpu");
  /// Adds a node without GPUs, whose flavor each existing queue then lists first.
  void add_cpu_flavor();
  /// Adds the queue "lab" in a cohort of its own, with the flavor, pool and rack "lab".
  void add_second_cohort(std::int64_t nodes);
  /// Taints the GPU nodes, and lets admission add the toleration to each pod.
  void taint_gpu_nodes();
  /// Adds a ClusterQueue and a LocalQueue of that name, with their flavor and topology.
  void add_queue(const std::string& name, std::int64_t gpus, bool in_cohort = false);
  void add_job(const JobSpec& job) { server.put("jobs", job_manifest(job)); }
  void add_stateful_set(const JobSpec& set) {
    server.put("statefulsets", stateful_set_manifest(set));
  }
  /// The kinds must be installed before a replica starts.
  void install_deployments() {
    for (const char* resource : {"deployments", "replicasets"}) server.install(resource);
  }
  void add_deployment(const JobSpec& spec) { server.put("deployments", deployment_manifest(spec)); }
  /// Adds a bound claim whose volume only the nodes with that label can reach.
  void add_volume(const std::string& claim, const std::string& label, const std::string& value);
  /// Adds the pods "agent-0" and so on, and makes their list too long to repeat at a takeover.
  void add_daemon_pods();
  /// Changes a label of one of them 200 times a second.
  void send_steady_events(std::int64_t duration);
  Replica& start(ReplicaOptions options = {});
  void run(std::int64_t seconds) { loop.run_for(seconds * kSecond); }

  /// Returns the running pods of a Job, or the pod of that name if it runs.
  std::set<std::string> running(const std::string& owner);
  /// Returns null if the owner has no Gang.
  Json gang_status(const std::string& owner);
  /// Returns true if a gang waits for the end of a backoff, so that the cluster is not at rest yet.
  bool has_backoff();
  /// Returns a line "REASON: NOTE" for each Event about that object.
  std::string events(const std::string& name);

  EventLoop loop;
  FakeApiServer server{loop};
  Network network{loop, server};
  Controllers controllers{loop, server};
  Workloads workloads{loop, server, controllers};
  Checker checker{network, workloads};
  std::deque<Replica>
      replicas;  // Those that have ended stay, because their requests may still arrive.
};

}  // namespace tessera::simulation
