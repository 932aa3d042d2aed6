// SPDX-License-Identifier: Apache-2.0
// Controllers: small models of kube-scheduler, the node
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
  /// The pods of the node fail, and it is not ready for that time.
  void reboot(const std::string& name, std::int64_t duration);
  /// The kubelet of such a node fails each new pod with UnexpectedAdmissionError.
  void set_rejecting(const std::string& node, bool rejects);
  /// Returns true if the node has ever been unbindable, so that a gang may be avoiding it.
  bool was_unbindable(const std::string& node) const { return once_unbindable_.contains(node); }
  bool is_rejecting(const std::string& node) const { return rejecting_.contains(node); }
  /// Taints all nodes, as cloud providers do with GPU nodes.
  void taint_gpu_nodes();
  /// A node that is ready again keeps its NoExecute taint for this time.
  void set_taint_delay(std::int64_t delay) { taint_delay_ = delay; }
  bool is_dead(const std::string& node) const { return dead_nodes_.contains(node); }
  /// The node offers this many GPUs from now on. If they are fewer, its pods fail.
  void set_gpus(const std::string& node, std::int64_t gpus);
  /// The pods of a node that loses its label of health fail.
  void set_health_label(const std::string& node, bool is_healthy);
  /// Sets kHardwareCondition, beside the condition Ready.
  void set_hardware_condition(const std::string& node, bool works);
  void fail_pods(const std::string& node);
  /// Cordons the node, and evicts its pods as their budgets allow until it is uncordoned.
  void drain(const std::string& node);
  /// kube-scheduler binds nothing to such a node, for a reason that Tessera cannot see.
  void set_unbindable(const std::string& node, bool unbindable);
  /// A pod on such a node never becomes ready.
  void lose_image(const std::string& node) { without_image_.insert(node); }
  /// A pod that runs becomes ready within this time.
  void set_start_time(std::int64_t longest) { start_time_ = longest; }
  /// The container of a running pod crashes again and again, so it is not ready for that time.
  void crash_in_place(const std::string& pod, std::int64_t duration);
  /// The pods of a deleted node stay at least this long.
  void set_orphan_delay(std::int64_t delay) { orphan_delay_ = delay; }
  /// The kubelet does not react to the pod for this time.
  void delay_next_step(const std::string& pod, std::int64_t delay) { queue(pod, delay); }

 private:
  void follow(const std::string& resource, const Json& before, const Json& after);
  void queue(const std::string& name, std::int64_t delay);
  void sync_pod(const std::string& name);
  void schedule(const Json& pod);
  void run_pod(const std::string& name, std::int64_t ready_after);
  std::vector<std::string> pods_on(const std::string& node);
  void set_ready(const std::string& node, bool ready);

  EventLoop& loop_;
  FakeApiServer& server_;
  std::set<std::string> dead_nodes_, unbindable_, without_image_, queued_;
  std::set<std::string> rejecting_, once_unbindable_;
  std::int64_t orphan_delay_ = 0, taint_delay_ = 0, start_time_ = 0;
};

}  // namespace tessera::simulation
