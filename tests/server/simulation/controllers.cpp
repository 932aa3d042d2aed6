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
  const bool of_job = text(object, {"metadata", "ownerReferences", "kind"}) == "Job";
  if (of_job || resource == "jobs")
    queue(&Controllers::sync_job, of_job ? owner_of(object) : name,
          loop_.between(0, 500 * kMillisecond));
  if (resource == "nodes") {
    for (const std::string& pod : pods_on(name))
      queue(&Controllers::sync_pod, pod, loop_.between(0, 10 * kSecond));
  }
  if (resource != "pods") return;
  if (before.is_null()) pods_by_job_[owner_of(object)].insert(name);
  if (after.is_null()) pods_by_job_[owner_of(object)].erase(name);
  const bool is_slow = is_terminating(object) && loop_.percent(20);
  queue(&Controllers::sync_pod, name,
        loop_.between(0, is_slow ? 10 * kSecond : 200 * kMillisecond));
}

void Controllers::queue(Step step, const std::string& name, std::int64_t delay) {
  if (!queued_.insert(name).second) return;
  loop_.after(delay, [=, this] {
    queued_.erase(name);
    (this->*step)(name);
  });
}

void Controllers::sync_job(const std::string& name) {
  const Json& job = server_.get("jobs", name);
  if (job.is_null()) return collect_garbage(name);
  if (is_complete(job)) return;
  const std::int64_t wanted =
      job["spec"]["suspend"] == true ? 0 : number(job, {"spec", "parallelism"});
  if (wanted > 0 && field(job, {"status", "startTime"}).is_null())
    server_.patch("jobs", name, {{"status", {{"startTime", timestamp(loop_.wall_time())}}}});
  std::set<std::int64_t> active;
  for (const std::string& each : pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    if (has_ended(pod) || is_terminating(pod)) continue;
    active.insert(index_of(pod));
    if (index_of(pod) >= wanted) server_.delete_pod(each);
  }
  for (std::int64_t index = 0; index < wanted; ++index) {
    if (active.contains(index)) continue;
    create_pod(job, index);
    if (loop_.percent(20)) return;  // The other pods come with the next batch.
  }
}

void Controllers::create_pod(const Json& job, std::int64_t index) {
  Json pod = job["spec"]["template"];
  Json& metadata = pod["metadata"];
  metadata["name"] =
      name_of(job) + "-" + std::to_string(index) + "-" + std::to_string(++pods_created_);
  metadata["labels"][kIndexLabel] = std::to_string(index);
  metadata["ownerReferences"][0] = {{"apiVersion", "batch/v1"},
                                    {"kind", "Job"},
                                    {"name", name_of(job)},
                                    {"uid", job["metadata"]["uid"]},
                                    {"controller", true}};
  pod["status"]["phase"] = "Pending";
  server_.put("pods", std::move(pod));
}

void Controllers::collect_garbage(const std::string& job) {
  for (const std::string& pod : pods_of(job)) server_.delete_pod(pod);
  for (const auto& [name, gang] : server_.all("gangs")) {
    if (owner_of(gang) == job) return server_.erase("gangs", name);
  }
}

void Controllers::finish_job(const std::string& name) {
  std::set<std::string> pods = pods_of(name);
  std::erase_if(pods, [&](const std::string& each) {
    const Json& pod = server_.get("pods", each);
    return !is_running(pod) || dead_nodes_.contains(node_of(pod));
  });
  const Json& job = server_.get("jobs", name);
  if (queued_.contains(name) || std::ssize(pods) != number(job, {"spec", "completions"})) return;
  for (const std::string& pod : pods)
    server_.patch("pods", pod, {{"status", {{"phase", "Succeeded"}, {"conditions", nullptr}}}});
  Json status{{"succeeded", pods.size()}};
  status["conditions"][0] = {{"type", "Complete"}, {"status", "True"}};
  server_.patch("jobs", name, {{"status", status}});
}

/// A deleted pod fails before it disappears. On a dead node it does neither.
void Controllers::sync_pod(const std::string& name) {
  const Json& pod = server_.get("pods", name);
  const std::string& node = text(pod, {"spec", "nodeName"});
  if (node.empty()) return schedule(pod);
  const bool is_orphan = server_.get("nodes", node).is_null();
  if (!is_orphan && dead_nodes_.contains(node)) return;
  if (is_orphan || is_terminating(pod)) {
    if (has_ended(pod)) return server_.erase("pods", name);
    server_.patch("pods", name, {{"status", {{"phase", "Failed"}, {"conditions", nullptr}}}});
  } else if (!has_ended(pod) && !is_running(pod)) {
    Json status{{"phase", "Running"}};
    status["conditions"][0] = {{"type", "Ready"}, {"status", "True"}};
    server_.patch("pods", name, {{"status", status}});
  }
}

/// The checker has made sure that the node of a released pod has room.
void Controllers::schedule(const Json& pod) {
  const std::string node = node_of(pod);
  if (is_usable(server_.get("nodes", node)))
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
  if (!ready) taints[0] = {{"key", "node.kubernetes.io/unreachable"}, {"effect", "NoExecute"}};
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

void Controllers::repair_node(const std::string& name) {
  if (dead_nodes_.erase(name) == 0) return;
  set_ready(name, true);
  for (const std::string& pod : pods_on(name))
    queue(&Controllers::sync_pod, pod, loop_.between(0, kSecond));
}

}  // namespace tessera::simulation
