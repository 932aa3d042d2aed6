// SPDX-License-Identifier: Apache-2.0
// Controllers: small models of the Job controller, the garbage collector, kube-scheduler, the node
// controller and the kubelets. Each reacts to a change after a random delay.
#pragma once

#include <set>

#include "tests/server/simulation/fake_api_server.h"

namespace tessera::simulation {

class Controllers {
 public:
  Controllers(EventLoop& loop, FakeApiServer& server);

  /// The kubelet stops at once. Later the node is not ready, and its pods stay Terminating.
  void fail_node(const std::string& name);
  void repair_node(const std::string& name);
  /// Lets all pods of the Job succeed, if all of them run.
  void finish_job(const std::string& name);
  /// Returns the names of the pods that the Job owns.
  std::set<std::string> pods_of(const std::string& job) { return pods_by_job_[job]; }

 private:
  using Step = void (Controllers::*)(const std::string& name);

  void follow(const std::string& resource, const Json& before, const Json& after);
  void queue(Step step, const std::string& name, std::int64_t delay);
  void sync_job(const std::string& name);
  void create_pod(const Json& job, std::int64_t index);
  void collect_garbage(const std::string& job);
  void sync_pod(const std::string& name);
  void schedule(const Json& pod);
  std::vector<std::string> pods_on(const std::string& node);
  void set_ready(const std::string& node, bool ready);

  EventLoop& loop_;
  FakeApiServer& server_;
  std::set<std::string> dead_nodes_, queued_;
  std::map<std::string, std::set<std::string>> pods_by_job_;
  std::int64_t pods_created_ = 0;
};

}  // namespace tessera::simulation
