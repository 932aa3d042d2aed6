// SPDX-License-Identifier: Apache-2.0
// Adapters: a driver that publishes network adapters, and the parts of Kubernetes that make and
// allocate their claims. It reports a pod that is bound to a node without enough of them.
#pragma once

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

class Adapters {
 public:
  /// Gives each node four adapters, which are in both of the classes "nic" and "rdma". It must be
  /// constructed before a replica starts.
  explicit Adapters(Cluster& cluster);

  void publish(const std::string& node, std::int64_t count, const std::string& driver = "dra.net");
  void add_template(const std::string& name, const std::string& device_class, std::int64_t count);
  static void claim(Json& pod, const std::string& from_template) {
    pod["spec"]["resourceClaims"][0] = {{"name", "c"},
                                        {"resourceClaimTemplateName", from_template}};
  }

 private:
  void sync(const std::string& name);
  void allocate(const Json& pod, const std::string& node);

  Cluster& cluster_;
  FakeApiServer& server_ = cluster_.server;
};

}  // namespace tessera::simulation
