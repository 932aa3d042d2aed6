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

std::int64_t slots_in(const Json& gang) {
  return number(gang, {"status", "admission", "podSetAssignments", "count"});
}

bool is_spread(const Json& pod) {
  return !field(pod, {"spec", "topologySpreadConstraints"}).is_null();
}

}  // namespace

Checker::Checker(Network& network, Workloads& workloads)
    : network_(network), server_(network.server), workloads_(workloads) {
  server_.observe(std::bind_front(&Checker::follow, this));
}

void Checker::follow(const std::string& resource, const Json& before, const Json& after) {
  const Json& object = after.is_null() ? before : after;
  if (resource == "gangs" && !after.is_null()) note_record(after);
  if (resource == "gangs" && field(before, {"spec", "active"}) == false)
    past_[owner_of(before)].asked_to_stop = network_.loop.now();
  if (resource == "jobs" || resource == "statefulsets") {
    if (before.is_null()) past_[name_of(object)].created = network_.loop.now();
    note_workload(name_of(object));
  }
  if (resource == "nodes" && !before.is_null() && rack_of(before) != rack_of(after)) {
    changed_nodes_.insert(name_of(before));
    for (const auto& [name, past] : past_) note_workload(name);
  }
  if (resource == "priorityclasses") {
    priorities_[name_of(object)] = number(object, {"value"});
    for (const auto& [name, past] : past_) note_workload(name);
  }
  if (resource == "clusterqueues") queues_[name_of(object)] = object;
  if (resource != "pods") return;
  note_workload(app_of(object));
  if (after.is_null()) charged_.erase(name_of(before));
  if (!before.is_null() && node_of(before).empty() && !node_of(after).empty()) check_release(after);
}

void Checker::report(int guarantee, const std::string& violation) {
  network_.note("VIOLATION " + violation);
  if (violation_.empty()) violation_ = "guarantee " + std::to_string(guarantee) + ": " + violation;
}

/// What a deposed leader writes does not count, because its successor may never read it.
void Checker::note_record(const Json& gang) {
  if (number(gang, {"status", "term"}) <
      number(server_.get("leases", "tessera"), {"spec", "leaseTransitions"}))
    return;
  Recorded& own = recorded_[name_of(gang)];
  if (field(gang, {"status", "admission"}).is_null()) own = {};
  own.nodes.merge(recorded_nodes(gang));
  own.queue = text(gang, {"status", "admission", "clusterQueue"});
  own.slots = std::max(own.slots, slots_in(gang));
}

std::int64_t Checker::running(const std::string& name) {
  const std::set<std::string> pods = workloads_.pods_of(name);
  return std::count_if(pods.begin(), pods.end(), [&](const std::string& each) {
    const Json& pod = server_.get("pods", each);
    return is_running(pod) && !server_.get("nodes", node_of(pod)).is_null();
  });
}

/// INT64_MAX stands for a state that still lasts.
void Checker::note_workload(const std::string& name) {
  const Json& owner = workloads_.owner(name);
  Past& past = past_[name];
  const auto note = [&](std::int64_t& last, bool holds) {
    last = holds ? INT64_MAX : std::min(last, network_.loop.now());
  };
  const std::int64_t runs = running(name);
  std::int64_t succeeded = 0;  // The Job may not have counted these yet.
  bool has_unbound = false;
  std::int64_t staying = runs;  // The controller is about to delete the pods that were scaled away.
  const std::int64_t ranks =
      number(owner, {"spec", is_service(owner) ? "replicas" : "completions"});
  for (const std::string& each : workloads_.pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    staying -= !owner.is_null() && is_running(pod) && index_of(pod) >= ranks ? 1 : 0;
    succeeded += text(pod, {"status", "phase"}) == "Succeeded" ? 1 : 0;
    has_unbound = has_unbound || (!node_of(pod).empty() && text(pod, {"spec", "nodeName"}).empty());
  }
  const std::string& claim =
      text(owner, {"spec", "template", "spec", "volumes", "persistentVolumeClaim", "claimName"});
  note(past.waited, runs < wanted_pods(owner) && claim != "missing");
  note(past.lacked_pods,
       is_service(owner) ? staying <= 0 : staying < least_pods(owner) || has_unbound);
  if (owner.is_null()) return;
  past.least = std::min(past.least, least_pods(owner) - succeeded);
  const std::string& priority_class =
      text(owner, {"spec", "template", "spec", "priorityClassName"});
  past.priority = priorities_[priority_class];
  if (server_.get("priorityclasses", priority_class).is_null() &&
      std::max(past.created, past.waited) >= network_.loop.now() - lag_)
    past.waited_without_class = true;
  past.queues.insert(text(owner, {"metadata", "labels", kQueueLabel}));
}

bool Checker::may_use(const Json& pod, const Json& node) {
  const std::string& claim = text(pod, {"spec", "volumes", "persistentVolumeClaim", "claimName"});
  if (node.is_null()) return true;
  for (const auto& [label, value] : field(pod, {"spec", "nodeSelector"}).items()) {
    if (field(node, {"metadata", "labels", label}) != value) return false;
  }
  if (claim.empty()) return true;
  const Json& rule =
      field(server_.get("persistentvolumes", claim),
            {"spec", "nodeAffinity", "required", "nodeSelectorTerms", "matchExpressions"});
  if (rule.is_null()) return !server_.get("persistentvolumeclaims", claim).is_null();
  return rule[0]["values"][0] == text(node, {"metadata", "labels", text(rule, {"key"})});
}

void Checker::check_release(const Json& pod) {
  const std::string node = node_of(pod), what = "the release of " + name_of(pod) + " to " + node;
  if (const std::string& host = text(pod, {"spec", "nodeSelector", "kubernetes.io/hostname"});
      !host.empty()) {  // Kueue has chosen it.
    if (host != node) report(1, what + " ignores the host of its Workload");
    return;
  }
  const Recorded& gang = recorded_[text(pod, {"metadata", "annotations", "tessera.dev/gang"})];
  charged_[name_of(pod)] = gang.queue;
  Usage used = usage();
  if (!gang.nodes.contains(node)) report(1, what + " has no recorded admission");
  if (used.by_node[node] > kGpusPerNode) report(1, what + " overbooks the node");
  if (!may_use(pod, server_.get("nodes", node)))
    report(1, what + " breaks its node selector or volume");
  if (checks_quota_ && free_quota(gang.queue, used) < 0)
    report(2, what + " exceeds the quota of " + gang.queue);
  if (!workloads_.owner(owner_of(pod)).is_null()) check_siblings(pod, what, gang.slots);
}

void Checker::check_siblings(const Json& pod, const std::string& what, std::int64_t slots) {
  std::set<std::string> racks;
  std::int64_t released = 0;
  bool has_loner = false;  // An orphan that starts by itself may take any rack.
  for (const std::string& name : workloads_.pods_of(app_of(pod))) {
    const Json& each = server_.get("pods", name);
    if (node_of(each).empty() || is_terminating(each)) continue;
    ++released;
    has_loner = has_loner ||
                text(each, {"metadata", "annotations", "tessera.dev/gang"}).starts_with("pod-");
    if (is_spread(pod) && name != name_of(pod) && node_of(each) == node_of(pod))
      report(1, what + " breaks its spread constraint");
    if (index_of(each) < size_of(workloads_.owner(app_of(pod))))
      racks.insert(rack_of(server_.get("nodes", node_of(each))));
  }
  const bool has_slices =
      field(pod, {"metadata", "annotations"}).contains("kueue.x-k8s.io/podset-slice-size");
  if (racks.size() > 1 && changed_nodes_.empty() && !has_slices && !has_loner)
    report(1, what + " leaves the required rack");
  if (released == 1 && slots < past_[app_of(pod)].least)
    report(4, what + " starts a gang with " + std::to_string(slots) + " slots");
}

void Checker::check_stops(std::int64_t lag) {
  lag_ = lag;
  network_.audit = [this](const Request& request) {
    if (request.resource == "jobs.batch" &&
        request.body.find(R"("suspend":true)") != std::string::npos)
      check_stop(Target(request.path).name);
    if (request.resource != "pods/eviction") return;
    const Json& pod = server_.get("pods", Target(request.path).name);
    if (is_running(pod)) check_stop(app_of(pod));
  };
}

void Checker::check_stop(const std::string& name) {
  const std::int64_t recently = network_.loop.now() - lag_;
  const Past& own = past_[name];
  if (running(name) == 0 || std::max(own.lacked_pods, own.asked_to_stop) >= recently) return;
  for (const auto& [key, gang] : server_.all("gangs")) {
    if (owner_of(gang).starts_with(name) && gang["spec"]["active"] == false) return;
  }
  const bool has_cohort = !text(server_.get("clusterqueues", "a"), {"spec", "cohortName"}).empty();
  for (const auto& [other, rival] : past_) {
    const bool reclaims = has_cohort && (rival.queues != own.queues || own.queues.size() > 1);
    if (other != name && rival.waited >= recently &&
        (rival.priority > (own.waited_without_class ? 0 : own.priority) || reclaims))
      return;
  }
  report(3, name + " is stopped, although it is whole and nobody may preempt it");
}

/// A replacement may start while its predecessor terminates, or is on a node that was deleted.
Checker::Usage Checker::usage() {
  Usage used;
  for (const auto& [name, pod] : server_.all("pods")) {
    const std::string node = node_of(pod);
    if (node.empty()) continue;
    used.by_node[node] += gpus_of(pod);
    const bool may_be_replaced = is_terminating(pod) || changed_nodes_.contains(node);
    used.by_queue[may_be_replaced ? "replaced " + charged_[name] : charged_[name]] += gpus_of(pod);
  }
  return used;
}

std::int64_t Checker::free_quota(const std::string& queue, Usage& used) {
  if (!queues_.contains(queue)) return INT64_MAX;
  const std::string& cohort = text(queues_[queue], {"spec", "cohortName"});
  std::int64_t free = 0;
  for (const auto& [name, each] : queues_) {
    if (name == queue || (!cohort.empty() && text(each, {"spec", "cohortName"}) == cohort))
      free += number(each, {"spec", "resourceGroups", "flavors", "resources", "nominalQuota"}) -
              used.by_queue[name];
  }
  return free;
}

bool Checker::may_grow_in_place(const Json& pod) {
  if (!is_running(pod) || gpus_of(pod) == kGpusPerNode || !changed_nodes_.empty()) return false;
  const std::int64_t recently = network_.loop.now() - 2 * kSecond;
  for (const auto& [name, past] : past_) {
    if (past.waited >= recently) return false;
  }
  const auto& pods = server_.all("pods");
  if (std::any_of(pods.begin(), pods.end(),
                  [](const auto& each) { return is_terminating(each.second); }))
    return false;
  Usage used = usage();
  const Json& node = server_.get("nodes", node_of(pod));
  return used.by_node[node_of(pod)] == gpus_of(pod) &&
         number(node, {"status", "allocatable", kGpu}) == kGpusPerNode &&
         free_quota(charged_[name_of(pod)], used) >= kGpusPerNode - gpus_of(pod);
}

bool Checker::fits(const Json& owner, Usage& used) {
  const Json pod = workloads_.next_pod(owner, 0);
  const std::string& queue = text(owner, {"metadata", "labels", kQueueLabel});
  std::int64_t gpus = gpus_of(pod);
  for (const std::string& name : workloads_.pods_of(name_of(owner))) {
    if (is_terminating(server_.get("pods", name))) return false;
    gpus = std::max(gpus, gpus_of(server_.get("pods", name)));
  }
  if (workloads_.is_limited(name_of(owner)) || server_.get("localqueues", queue).is_null() ||
      free_quota(queue, used) < least_pods(owner) * gpus)
    return false;
  std::map<std::string, std::int64_t> room;  // in pods, by rack
  for (const auto& [name, node] : server_.all("nodes")) {
    if (!is_usable(node) || !may_use(pod, node)) continue;
    const std::int64_t pods =
        (number(node, {"status", "allocatable", kGpu}) - used.by_node[name]) / gpus;
    room[rack_of(node)] += is_spread(pod) ? std::min<std::int64_t>(pods, 1) : pods;
  }
  return std::any_of(room.begin(), room.end(),
                     [&](const auto& each) { return each.second >= least_pods(owner); });
}

void Checker::check_progress() {
  std::map<std::string, Json> gangs;
  // A reservation, or the empty slot of a service, may hold back another gang that fits.
  std::set<std::string> holders;
  for (const auto& [name, gang] : server_.all("gangs")) {
    const std::string& owner = owner_of(gang);
    gangs[owner] = gang;
    if (!text(gang, {"status", "requeueState", "startsAt"}).empty() ||
        (!workloads_.owner(owner).is_null() && slots_in(gang) > running(owner)))
      holders.insert(owner);
  }
  for (const auto& [name, pod] : server_.all("pods")) {
    if (node_of(pod).empty() && !has_ended(pod) &&
        text(gangs[owner_of(pod).empty() ? name : owner_of(pod)], {"status", "reason"}).empty())
      report(6, "pod " + name + " waits without a reason");
    // A pod that started without a queue joins the queue of the workload that adopts it.
    if (charged_[name].empty())
      charged_[name] = text(gangs[owner_of(pod)], {"status", "admission", "clusterQueue"});
  }
  changed_nodes_.clear();
  Usage used = usage();
  for (const char* resource : {"jobs", "statefulsets"}) {
    for (const auto& [name, owner] : server_.all(resource))
      check_workload(owner, gangs[name], holders.size() > holders.count(name), used);
  }
}

void Checker::check_workload(const Json& owner, const Json& gang, bool may_be_passed, Usage& used) {
  const std::string &phase = text(gang, {"status", "phase"}),
                    &reason = text(gang, {"status", "reason"});
  const std::string what = name_of(owner) + " (" + phase + ", " + reason + ")";
  const std::int64_t runs = running(name_of(owner)), slots = slots_in(gang);
  if (wanted_pods(owner) == 0 && slots == 0) return;
  // A gang that runs may lack pods that it can do without, and a service may lack any.
  const bool may_lack = runs > 0 && !reason.empty() &&
                        (is_service(owner) || runs >= past_[name_of(owner)].least ||
                         workloads_.is_limited(name_of(owner)));
  if (runs > slots || (runs < slots && !may_lack))
    report(5,
           what + " runs " + std::to_string(runs) + " pods in " + std::to_string(slots) + " slots");
  if (slots > wanted_pods(owner)) report(5, what + " holds slots that it cannot use");
  // Only its owner can resolve a conflict between spec.active and a budget.
  const bool is_kept = field(gang, {"spec", "active"}) == false &&
                       !server_.get("poddisruptionbudgets", name_of(owner)).is_null();
  if (phase != "Admitted" && !is_kept && (phase != "Waiting" || reason == "Preempting"))
    report(5, what + " has not settled");
  if (slots == 0 && !may_be_passed && gang.is_object() && gang["spec"]["active"] == true &&
      fits(owner, used))
    report(5, what + " fits");
  if (text(gang, {"status", "ready"}) !=
      std::to_string(runs) + "/" + std::to_string(wanted_pods(owner)))
    report(6, what + " shows " + text(gang, {"status", "ready"}) + " as ready");
}

}  // namespace tessera::simulation
