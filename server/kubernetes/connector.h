// SPDX-License-Identifier: Apache-2.0
// Start here. Connector: makes a Service the scheduler of a Kubernetes cluster
// (docs/internals/kubernetes.md).
//
//   API server -> [ reflectors ] -> mirror -> feed -> Service -> commits -> [ gang actors ] -> API
//   server
//
// Any thread may call. It must outlive the service, and stop before it.
#pragma once

#include <memory>
#include <vector>

#include "config/server_settings.h"
#include "server/kubernetes/kubeconfig.h"
#include "server/objects/object.h"

namespace tessera::server {
class Service;
struct Commit;
}  // namespace tessera::server

namespace tessera::kubernetes {

struct ConnectorConfig {
  Access access;
  std::vector<live::Manifest> queue_objects;  // of kubernetes.queueFiles
};

class Connector {
 public:
  Connector(ConnectorConfig config, const config::ServerSettings& settings);
  ~Connector();

  /// For ServiceOptions::on_commit.
  void take(server::Commit& commit);
  void start(server::Service& service);
  /// The first lists are loaded.
  bool ready() const;
  /// This process led, and has found another holder of the Lease.
  bool deposed() const;
  /// Stops writing, and then gives the Lease back.
  void stop();

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace tessera::kubernetes
