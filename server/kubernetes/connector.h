// SPDX-License-Identifier: Apache-2.0
// Start here. Connector: makes a Service the scheduler of a Kubernetes cluster
// (docs/internals/kubernetes.md).
//
//   API server -> [ reflectors ] -> mirror -> feed -> Service -> commits -> [ gang actors ] -> API
//   server
//
// Any thread may call. It reaches the world only through its ports, which outlive it.
#pragma once

#include <memory>
#include <vector>

#include "config/server_settings.h"
#include "server/kubernetes/leading/replica_status.h"
#include "server/kubernetes/ports/api_client.h"
#include "server/kubernetes/ports/scheduler_port.h"
#include "server/service/metrics.h"

namespace tessera::kubernetes {

class Connector {
 public:
  struct Ports {
    Runtime& runtime;
    ApiClient& api;
    ApiClient& lease_api;  // It has its own connections, so that a busy replica still renews.
    SchedulerPort& scheduler;
    server::Metrics& metrics;
  };

  Connector(Ports ports, const config::ServerSettings& settings);
  ~Connector();

  /// `queue_objects` are those of kubernetes.queueFiles.
  void start(std::vector<live::Manifest> queue_objects);
  /// Takes each commit of the scheduler when it is durable.
  void take(server::Commit& commit);
  ReplicaStatus status() const;
  /// This process led, and has found another holder of the Lease.
  bool deposed() const;
  /// Stops the runtime and the clients, and gives the Lease back.
  void stop();

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace tessera::kubernetes
