// SPDX-License-Identifier: Apache-2.0
// RareEvents: the changes of definitions and the unusual workloads that only some histories have.
//
// Queues appear late, queues and priority classes are deleted, pods are resized in place, and
// admission adds tolerations. Workloads spread over hosts, own each other, wait for their volume
// claims, roll to other nodes, or run under waitForPodsReady.
#pragma once

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

class RareEvents {
 public:
  /// Runs an event at a random time, unless the faults have stopped by then.
  using Sometime = std::function<void(std::function<void()>)>;

  /// Changes the cluster, which has its nodes and queues, and the options of its replicas.
  RareEvents(Cluster& cluster, Sometime sometime, ReplicaOptions& options);

  /// Changes a Job or StatefulSet before it is created, and plans events for it.
  void change_workload(const JobSpec& spec, Json& manifest);
  /// Gives a small pod its whole node, if the node and the quota have room and no workload waits.
  /// GPUs stand for any resource that Kubernetes can resize.
  void resize_in_place(const std::string& pod);
  /// Creates the definitions again that were deleted.
  void restore_definitions();

 private:
  void delete_definition(const std::string& resource, const std::string& name);
  void delete_queues();
  void add_claims(const std::string& set);

  Cluster& cluster_;
  EventLoop& loop_ = cluster_.loop;
  FakeApiServer& server_ = cluster_.server;
  Sometime sometime_;
  std::vector<std::pair<std::string, Json>> deleted_;
};

}  // namespace tessera::simulation
