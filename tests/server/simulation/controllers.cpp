// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/controllers.h"

#include <algorithm>

namespace tessera::simulation {

Controllers::Controllers(EventLoop& loop, FakeApiServer& server) : loop_(loop), server_(server) {
  server.observe(std::bind_front(&Controllers::follow, this));
}

void Controllers::follow(const std::string& resource, const Json& before, const Json& after) {
  const Json& object = after.is_null() ? before : after;
  const std::string& name = name_of(object);

  if (resource == "nodes") {
    for (const std::string& pod : pods_on(name))
      queue(pod, (after.is_null() ? orphan_delay_ : 0) + loop_.between(0, 10 * kSecond));
  }
  if (resource != "pods") return;

  const bool is_slow = is_terminating(object) && loop_.percent(20);
  queue(name, loop_.between(0, is_slow ? 10 * kSecond : 200 * kMillisecond));
}

void Controllers::queue(const std::string& name, std::int64_t delay) {
  if (!queued_.insert(name).second) return;
  loop_.after(delay, [=, this] {
    queued_.erase(name);
    sync_pod(name);
  });
}

void Controllers::set_gpus(const std::string& node, std::int64_t gpus) {
  server_.patch("nodes", node, {{"status", {{"allocatable", {{kGpu, std::to_string(gpus)}}}}}});
  if (gpus < kGpusPerNode) fail_pods(node);
}

void Controllers::fail_pods(const std::string& node) {
  for (const std::string& pod : pods_on(node)) {
    if (is_running(server_.get("pods", pod)))
      server_.patch("pods", pod, {{"status", {{"phase", "Failed"}, {"conditions", nullptr}}}});
  }
}

void Controllers::set_health_label(const std::string& node, bool is_healthy) {
  server_.patch("nodes", node,
                {{"metadata", {{"labels", {{kHealthLabel, is_healthy ? "ok" : "no"}}}}}});
  if (!is_healthy && !is_dead(node)) fail_pods(node);
}

void Controllers::set_hardware_condition(const std::string& node, bool works) {
  Json change;
  change["status"]["conditions"] = {
      condition_of(server_.get("nodes", node), "Ready"),
      {{"type", kHardwareCondition}, {"status", works ? "True" : "False"}}};
  server_.patch("nodes", node, change);
}

void Controllers::drain(const std::string& node) {
  server_.patch("nodes", node, {{"spec", {{"unschedulable", true}}}});
  loop_.after(2 * kSecond, [=, this] {
    if (field(server_.get("nodes", node), {"spec", "unschedulable"}) != true) return;
    for (const std::string& name : pods_on(node)) {
      const Json& pod = server_.get("pods", name);
      if (is_running(pod) && server_.take_disruption(pod)) server_.delete_pod(name);
    }
    drain(node);
  });
}

void Controllers::set_unbindable(const std::string& node, bool unbindable) {
  if (unbindable) unbindable_.insert(node);
  if (unbindable) once_unbindable_.insert(node);
  if (!unbindable) unbindable_.erase(node);
  for (const std::string& pod : pods_on(node)) queue(pod, kSecond);
}

/// A deleted pod fails before it disappears. On a dead node it does neither.
void Controllers::sync_pod(const std::string& name) {
  const Json& pod = server_.get("pods", name);
  const std::string& node = text(pod, {"spec", "nodeName"});
  if (node.empty()) return schedule(pod);
  const bool is_orphan = server_.get("nodes", node).is_null();
  if (!is_orphan && dead_nodes_.contains(node)) {
    // A pod that is bound late is evicted like those that were there when the node died.
    if (text(pod, {"status", "phase"}) == "Pending" && !is_terminating(pod))
      loop_.after(30 * kSecond, [=, this] {
        if (is_dead(text(server_.get("pods", name), {"spec", "nodeName"})))
          server_.delete_pod(name);
      });
    return;
  }
  if (is_orphan || is_terminating(pod)) {
    if (has_ended(pod)) return server_.erase("pods", name);
    server_.patch("pods", name, {{"status", {{"phase", "Failed"}, {"conditions", nullptr}}}});
  } else if (rejecting_.contains(node) && !has_ended(pod) && !is_running(pod)) {
    server_.patch("pods", name,
                  {{"status", {{"phase", "Failed"}, {"reason", "UnexpectedAdmissionError"}}}});
  } else if (without_image_.contains(node)) {
    Json status;
    status["containerStatuses"][0]["state"]["waiting"]["reason"] = "ImagePullBackOff";
    server_.patch("pods", name, {{"status", status}});
  } else if (!has_ended(pod) && !is_running(pod)) {
    run_pod(name, start_time_ == 0 ? 0 : loop_.between(0, start_time_));
  }
}

void Controllers::run_pod(const std::string& name, std::int64_t ready_after) {
  Json status{{"phase", "Running"}};
  status["conditions"][0] = {{"type", "Ready"}, {"status", ready_after == 0 ? "True" : "False"}};
  server_.patch("pods", name, {{"status", status}});
  if (ready_after == 0) return;
  loop_.after(ready_after, [=, this, uid = text(server_.get("pods", name), {"metadata", "uid"})] {
    const Json& pod = server_.get("pods", name);
    if (is_running(pod) && text(pod, {"metadata", "uid"}) == uid) run_pod(name, 0);
  });
}

void Controllers::crash_in_place(const std::string& pod, std::int64_t duration) {
  if (is_ready(server_.get("pods", pod))) run_pod(pod, duration);
}

/// The checker has made sure that the node of a released pod has room.
void Controllers::schedule(const Json& pod) {
  const std::string node = node_of(pod);
  if (is_open_to(server_.get("nodes", node), pod) && !unbindable_.contains(node))
    server_.patch("pods", name_of(pod), {{"spec", {{"nodeName", node}}}});
}

std::vector<std::string> Controllers::pods_on(const std::string& node) {
  std::vector<std::string> names;
  for (const auto& [name, pod] : server_.all("pods")) {
    if (node_of(pod) == node || text(pod, {"spec", "nodeName"}) == node) names.push_back(name);
  }
  return names;
}

void Controllers::set_ready(const std::string& node, bool ready) {
  Json change;
  change["status"]["conditions"][0] = {{"type", "Ready"}, {"status", ready ? "True" : "Unknown"}};
  Json& taints = change["spec"]["taints"];
  for (const Json& each : field(server_.get("nodes", node), {"spec", "taints"})) {
    if (each["effect"] != "NoExecute") taints.push_back(each);
  }
  if (!ready) taints.push_back({{"key", kUnreachableTaint}, {"effect", "NoExecute"}});
  server_.patch("nodes", node, change);
}

void Controllers::fail_node(const std::string& name) {
  dead_nodes_.insert(name);
  const std::int64_t noticed = loop_.between(0, 10 * kSecond);
  loop_.after(noticed, [=, this] {
    if (dead_nodes_.contains(name)) set_ready(name, false);
  });
  loop_.after(noticed + loop_.between(0, 15 * kSecond), [=, this] {
    for (const std::string& pod : pods_on(name)) {
      if (dead_nodes_.contains(name) && server_.get("pods", pod)["spec"].contains("nodeName"))
        server_.delete_pod(pod);
    }
  });
}

void Controllers::set_rejecting(const std::string& node, bool rejects) {
  if (rejects) rejecting_.insert(node);
  if (!rejects) rejecting_.erase(node);
}

void Controllers::reboot(const std::string& name, std::int64_t duration) {
  dead_nodes_.insert(name);
  set_ready(name, false);
  fail_pods(name);
  loop_.after(duration, [=, this] { repair_node(name); });
}

void Controllers::repair_node(const std::string& name) {
  if (dead_nodes_.erase(name) == 0) return;
  if (taint_delay_ == 0) {
    set_ready(name, true);
  } else {
    Json change;
    change["status"]["conditions"][0] = {{"type", "Ready"}, {"status", "True"}};
    server_.patch("nodes", name, change);
    loop_.after(taint_delay_, [=, this] {
      if (!is_dead(name)) set_ready(name, true);
    });
  }
  for (const std::string& pod : pods_on(name)) queue(pod, loop_.between(0, kSecond));
}

void Controllers::taint_gpu_nodes() {
  const Json taints = Json::array({{{"key", kGpu}, {"effect", "NoSchedule"}}});
  for (const auto& [name, node] : server_.all("nodes")) {
    if (pool_of(node) != "cpu") server_.patch("nodes", name, {{"spec", {{"taints", taints}}}});
  }
}

}  // namespace tessera::simulation
