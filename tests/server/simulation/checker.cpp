// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/checker.h"

#include <algorithm>

namespace tessera::simulation {
namespace {

std::set<std::string> recorded_nodes(const Json& gang) {
  std::set<std::string> nodes;
  for (const Json& slice :
       field(gang, {"status", "admission", "podSetAssignments", "nodes", "slices"})) {
    const Json& values = slice["valuesPerLevel"][0];
    if (values.contains("universal")) nodes.insert(text(values, {"universal"}));
    for (const Json& root : field(values, {"individual", "roots"}))
      nodes.insert(text(values, {"individual", "prefix"}) + root.get<std::string>() +
                   text(values, {"individual", "suffix"}));
  }
  return nodes;
}

/// A release can arrive after its node was replaced. The replacement then stays booked and empty.
bool any_pod_is_misplaced(FakeApiServer& server) {
  return std::any_of(server.all("pods").begin(), server.all("pods").end(), [&](const auto& each) {
    const Json& pod = each.second;
    const Json& gang =
        server.get("gangs", text(pod, {"metadata", "annotations", "tessera.dev/gang"}));
    return is_running(pod) && !recorded_nodes(gang).contains(node_of(pod));
  });
}

}  // namespace

Checker::Checker(Network& network) : network_(network), server_(network.server) {
  // Only a release makes the usage of a node or a queue grow.
  server_.observe([this](const std::string& resource, const Json& before, const Json& after) {
    if (resource == "gangs" && !after.is_null()) note_record(after);
    if (resource == "pods" && !before.is_null() && node_of(before).empty() &&
        !node_of(after).empty())
      check_release(after);
  });
}

void Checker::report(const std::string& violation) {
  network_.note("VIOLATION " + violation);
  if (violation_.empty()) violation_ = violation;
}

/// What a deposed leader writes does not count, because its successor may never read it.
void Checker::note_record(const Json& gang) {
  if (number(gang, {"status", "term"}) <
      number(server_.get("leases", "tessera"), {"spec", "leaseTransitions"}))
    return;
  std::set<std::string> nodes = recorded_nodes(gang);
  nodes.empty() ? recorded_[name_of(gang)].clear() : recorded_[name_of(gang)].merge(nodes);
}

void Checker::check_release(const Json& pod) {
  const std::string node = node_of(pod), queue = queue_of(pod);
  const std::string what = "unsafe: the release of " + name_of(pod) + " to " + node;
  if (!recorded_[text(pod, {"metadata", "annotations", "tessera.dev/gang"})].contains(node))
    report(what + " has no recorded admission");
  Usage used = usage();
  if (used.by_node[node] > kGpusPerNode) report(what + " overbooks the node");
  if (free_quota(queue, used) < 0) report(what + " exceeds the quota of " + queue);
}

/// Tessera does not charge a pod that is terminating, whose node is deleted, or that its Job no
/// longer wants.
std::string Checker::queue_of(const Json& pod) {
  if (is_terminating(pod) || server_.get("nodes", node_of(pod)).is_null()) return {};
  if (owner_of(pod).empty()) return text(pod, {"metadata", "labels", kQueueLabel});
  const Json& job = server_.get("jobs", owner_of(pod));
  return index_of(pod) < number(job, {"spec", "parallelism"})
             ? text(job, {"metadata", "labels", kQueueLabel})
             : "";
}

Checker::Usage Checker::usage() {
  Usage used;
  for (const auto& [name, pod] : server_.all("pods")) {
    const std::string node = node_of(pod);
    if (node.empty()) continue;
    used.by_node[node] += gpus_of(pod);
    used.by_queue[queue_of(pod)] += gpus_of(pod);
  }
  return used;
}

std::int64_t Checker::free_quota(const std::string& queue, Usage& used) {
  const Json& own = server_.get("clusterqueues", queue);
  if (own.is_null()) return INT64_MAX;
  const std::string& cohort = text(own, {"spec", "cohortName"});
  std::int64_t free = 0;
  for (const auto& [name, each] : server_.all("clusterqueues")) {
    if (name == queue || (!cohort.empty() && text(each, {"spec", "cohortName"}) == cohort))
      free += number(each, {"spec", "resourceGroups", "flavors", "resources", "nominalQuota"}) -
              used.by_queue[name];
  }
  return free;
}

bool Checker::fits(const Json& job, Usage& used) {
  const std::int64_t pods = number(job, {"spec", "parallelism"}),
                     gpus = gpus_of(job["spec"]["template"]);
  if (free_quota(text(job, {"metadata", "labels", kQueueLabel}), used) < pods * gpus) return false;
  std::map<std::string, std::int64_t> room;  // in pods, by rack
  for (const auto& [name, node] : server_.all("nodes")) {
    if (is_usable(node))
      room[text(node, {"metadata", "labels", kRackLabel})] +=
          (kGpusPerNode - used.by_node[name]) / gpus;
  }
  return std::any_of(room.begin(), room.end(),
                     [&](const auto& each) { return each.second >= pods; });
}

void Checker::check_progress() {
  std::map<std::string, std::int64_t> running;
  for (const auto& [name, pod] : server_.all("pods"))
    running[owner_of(pod)] += is_running(pod) ? 1 : 0;
  std::map<std::string, Json> statuses;
  for (const auto& [name, gang] : server_.all("gangs")) statuses[owner_of(gang)] = gang["status"];
  const bool has_misplaced_pod = any_pod_is_misplaced(server_);
  std::set<std::string> holders;  // Their reservations may hold back other gangs that fit.
  for (const auto& [name, status] : statuses) {
    if (!text(status, {"requeueState", "startsAt"}).empty()) holders.insert(name);
  }
  Usage used = usage();
  for (const auto& [name, job] : server_.all("jobs")) {
    if (is_complete(job)) continue;
    const Json& status = statuses[name];
    const std::string &phase = text(status, {"phase"}), &reason = text(status, {"reason"});
    const std::string what = "stuck: " + name + " (" + phase + ", " + reason + ")";
    const std::int64_t admitted = number(status, {"admission", "podSetAssignments", "count"});
    if (running[name] != admitted)
      report(what + " runs " + std::to_string(running[name]) + " of " + std::to_string(admitted) +
             " admitted pods");
    if (phase != "Admitted" && (phase != "Waiting" || reason == "Preempting"))
      report(what + " has not settled");
    if (admitted == 0 && !has_misplaced_pod && holders.size() == holders.count(name) &&
        fits(job, used))
      report(what + " fits");
  }
}

}  // namespace tessera::simulation
