// SPDX-License-Identifier: Apache-2.0
// ClusterLink: runs a Connector between a Service and a real API server, on CAF actors.
//
// Any thread may call. It must outlive the service, and stop before it.
#pragma once

#include <memory>
#include <vector>

#include "config/server_settings.h"
#include "server/kubernetes/leading/replica_status.h"
#include "server/kubernetes/ports/kubeconfig.h"
#include "server/objects/object.h"
#include "server/service/liveness.h"

namespace tessera::server {
class Service;
struct Commit;
}  // namespace tessera::server

namespace tessera::kubernetes {

struct ConnectorConfig {
  Access access;
  std::vector<live::Manifest> queue_objects;  // of kubernetes.queueFiles
};

class ClusterLink {
 public:
  ClusterLink();
  ~ClusterLink();

  void start(const ConnectorConfig& config, const config::ServerSettings& settings,
             server::Service& service, std::shared_ptr<server::Liveness> liveness);
  // Connector describes these. Only status() must not be called before start().
  void take(server::Commit& commit);
  ReplicaStatus status() const;
  bool deposed() const;
  void stop();

 private:
  class Parts;
  std::unique_ptr<Parts> parts_;
  std::atomic<bool> started_ = false;
};

}  // namespace tessera::kubernetes
