// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/idle_checks.h"

namespace tessera::simulation {
namespace {

constexpr Verdict kEvictedForSlot{"idle check", "it is evicted from a node with a slot"},
    kBudgetChanged{"idle check", "its budget has changed since the admission, and keeps it", 5},
    kStartedLately{"idle check", "it has started within the lag before a release", 5};

}  // namespace

IdleChecks::IdleChecks(Cluster& cluster) : cluster_(cluster) {
  server_.observe(std::bind_front(&IdleChecks::follow, this));
  server_.on_refused_eviction = std::bind_front(&IdleChecks::check_refusal, this);
}

void IdleChecks::add_budget(std::int64_t min_available) {
  Json budget = named("idle");
  budget["spec"] = {{"minAvailable", min_available},
                    {"selector", {{"matchLabels", {{"app", "idle"}}}}}};
  server_.put("poddisruptionbudgets", budget);
}

void IdleChecks::check_refusal(const Json& pod) {
  if (!is_idle_check(pod)) return;
  const bool was_known = changed_ < booked_since_[node_of(pod)] - Lag::kUsual &&
                         !cluster_.network.lag.was_raised_since(changed_);
  if (!was_known) return cluster_.network.pass(kBudgetChanged);
  cluster_.checker.report(3, "a gang has the node of " + name_of(pod) + ", which its budget keeps");
}

Json IdleChecks::pod_on(const std::string& node) {
  Json pod = pod_manifest({.name = "idle", .way = Way::kSuspend, .queue = ""});
  pod["metadata"]["name"] = "idle-" + std::to_string(started_at_.size());
  pod["spec"].update({{"nodeName", node}, {"priority", -1}});
  pod["status"]["phase"] = "Pending";
  started_at_[name_of(pod)] = cluster_.loop.now();
  return pod;
}

void IdleChecks::test_idle_nodes() {
  std::set<std::string> used;
  for (const auto& [name, pod] : server_.all("pods")) used.insert(node_of(pod));
  for (const auto& [name, node] : server_.all("nodes")) {
    if (is_healthy(node) && !used.contains(name) && !had_slot(name))
      server_.put("pods", pod_on(name));
  }
}

bool IdleChecks::had_slot(const std::string& node) {
  for (const auto& [name, gang] : server_.all("gangs")) {
    for (const RecordedSlot& slot : slots_of(admission_of(gang))) {
      if (!slot.open && slot.node == node) return true;
    }
  }
  return booked_at_.contains(node) && booked_at_[node] >= cluster_.network.lag.horizon();
}

void IdleChecks::follow(const std::string& resource, const Json& before, const Json& after) {
  if (resource == "gangs") {
    for (const std::string& node : hosts_in(admission_of(before)))
      booked_at_[node] = cluster_.loop.now();
    const std::vector<std::string> old = hosts_in(admission_of(before));
    for (const std::string& node : hosts_in(admission_of(after))) {
      if (std::count(old.begin(), old.end(), node) == 0) booked_since_[node] = cluster_.loop.now();
    }
  }
  if (const Json& object = after.is_null() ? before : after;
      is_idle_check(object) || name_of(object) == "idle")
    changed_ = cluster_.loop.now();
  if (resource != "pods" || !cluster_.network.serves_replica) return;
  if (node_of(before).empty() && !node_of(after).empty()) return check_release(after);
  if (!is_idle_check(before) || !is_live(before) || is_live(after)) return;
  if (had_slot(node_of(before))) return cluster_.network.pass(kEvictedForSlot);
  cluster_.checker.report(3, name_of(before) + " is evicted, although no gang has its node");
}

/// If Tessera could not know of a check, kube-scheduler preempts it.
void IdleChecks::check_release(const Json& pod) {
  std::int64_t gpus = 0;
  std::string check;
  for (const auto& [name, other] : server_.all("pods")) {
    if (node_of(other) != node_of(pod)) continue;
    gpus += gpus_of(other);
    if (is_idle_check(other)) check = name;
  }
  if (check.empty() || gpus <= kGpusPerNode) return;
  if (started_at_.at(check) < cluster_.network.lag.horizon())
    return cluster_.checker.report(1, name_of(pod) + " is released beside " + check);
  cluster_.network.pass(kStartedLately);
  cluster_.loop.after(0, [=, this] { server_.erase("pods", check); });
}

}  // namespace tessera::simulation
