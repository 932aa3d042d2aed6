// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/cluster_past.h"

namespace tessera::simulation {

ClusterPast::ClusterPast(Network& network, Workloads& workloads)
    : network_(network), workloads_(workloads) {
  server_.observe(std::bind_front(&ClusterPast::follow, this));
}

void ClusterPast::follow(const std::string& resource, const Json& before, const Json& after) {
  const Json& object = after.is_null() ? before : after;
  const bool changes_charge =
      resource == "pods"
          ? node_of(before) != node_of(after) || gpus_of(before) != gpus_of(after)
          : resource == "gangs" || resource == "workloads" || resource == "clusterqueues";
  if (changes_charge) note_charges();
  if (protected_gpus_ > 0 && (resource == "nodes" || resource == "gangs")) note_lost_nodes();
  if (is_idle_check(object) || name_of(object) == "idle") note_idle_checks();
  if (resource == "pods") return note_pod(before, after);
  if (resource == "nodes") return note_node(before, after);
  if (resource == "gangs") return note_gang(before, after);
  if (resource == "workloads") return note_kueue_workload(before, after);
  const auto differs = [&](Path path) { return field(before, path) != field(after, path); };
  // The status of their budget decides which idle checks a preemptor can count on.
  const bool frees_other_checks = name_of(object) == "idle" && differs({"status"});
  // No eviction can cause this, and from then on the budget protects unready pods too.
  const std::int64_t healthy = number(after, {"status", "currentHealthy"});
  const bool falls_below_budget = healthy < number(before, {"status", "currentHealthy"}) &&
                                  healthy < number(after, {"status", "desiredHealthy"});
  const bool is_set_up = loop_.now() == began_;
  if (!is_set_up && (before.is_null() || after.is_null() || differs({"spec"}) ||
                     frees_other_checks || falls_below_budget))
    changed_[resource + "/" + name_of(object)] = loop_.now();
  if (resource == "priorityclasses") {
    for (const auto& [name, past] : by_workload_) note_workload(name);
  }
  if (resource == "podgroups" && name_of(after) == TreeService::kName) {
    by_workload_[name_of(after)].changed = loop_.now();
    note_tree(after);
  }
  if (resource != "jobs" && resource != "statefulsets" && resource != "deployments") return;
  const std::string& name = name_of(object);
  const bool asks_otherwise = wanted_pods(before) != wanted_pods(after) ||
                              differs({"metadata", "labels"}) ||
                              differs({"spec", "template", "metadata", "labels"});
  if (!before.is_null() && asks_otherwise) by_workload_[name].changed = loop_.now();
  note_workload(name);
}

bool ClusterPast::may_reclaim(const std::string& own, const std::string& other,
                              std::int64_t since) {
  const std::string& cohort = text(server_.get("clusterqueues", own), {"spec", "cohortName"});
  return !cohort.empty() &&
         cohort == text(server_.get("clusterqueues", other), {"spec", "cohortName"}) &&
         borrowed_[other] >= since;
}

bool ClusterPast::may_displace(const WorkloadPast& gang, const WorkloadPast& victim,
                               std::int64_t since) const {
  if (protected_gpus_ == 0 || gang.priorities.empty() || victim.priorities.empty()) return false;
  return gang.lost_node >= since && gang.most_gpus >= protected_gpus_ &&
         victim.fewest_gpus < protected_gpus_ &&
         *gang.priorities.rbegin() >= *victim.priorities.begin();
}

bool ClusterPast::is_broken(const std::string& node) {
  const Controllers& nodes = workloads_.nodes();
  return !is_healthy(server_.get("nodes", node)) || nodes.is_rejecting(node) ||
         nodes.was_unbindable(node) || by_node_[node].unhealthy >= network_.lag.horizon();
}

void ClusterPast::note_lost_nodes() {
  for (const auto& [name, gang] : server_.all("gangs")) {
    const std::vector<std::string> hosts = hosts_in(admission_of(gang));
    const std::string app = app_of_gang(gang);
    WorkloadPast& past = by_workload_[app];
    if (is_admitted(gang)) {
      std::erase_if(past.chosen_after,
                    [&](const auto& each) { return !std::ranges::contains(hosts, each.first); });
    }
    for (const std::string& node : hosts) past.chosen_after.emplace(node, network_.lag.horizon());
    // A gang cannot restart on a node that has left its rack since the gang got it.
    const auto is_lost = [&](const std::string& node) {
      return is_broken(node) || by_node_[node].relabeled >= past.chosen_after.at(node);
    };
    if (std::any_of(hosts.begin(), hosts.end(), is_lost)) {
      past.lost_node = kStill;
    } else if (is_admitted(gang) && past.waited != kStill) {
      note(past.lost_node, false);
    }
  }
}

void ClusterPast::note_charges() {
  std::map<std::string, std::int64_t> charged = charged_gpus(), lasting;
  for (const auto& [name, gang] : server_.all("gangs")) {
    if (!is_admitted(gang)) continue;
    for (const Json& each : field(admission_of(gang), {"podSetAssignments"}))
      lasting[text(admission_of(gang), {"clusterQueue"})] += number(each, {"resourceUsage", kGpu});
  }
  for (const auto& [name, queue] : server_.all("clusterqueues")) {
    note(borrowed_[name], charged[name] > nominal_gpus(queue));
    note(within_quota_[name], lasting[name] <= nominal_gpus(queue));
  }
}

void ClusterPast::note_idle_checks() {
  std::set<std::string> guarded;
  for (const auto& [name, pod] : server_.all("pods")) {
    if (is_idle_check(pod) && !server_.get("poddisruptionbudgets", "idle").is_null())
      guarded.insert(node_of(pod));
  }
  for (const auto& [name, node] : server_.all("nodes"))
    note(by_node_[name].guarded, guarded.contains(name));
}

void ClusterPast::note_node(const Json& before, const Json& after) {
  NodePast& past = by_node_[name_of(after.is_null() ? before : after)];
  past.changed = past.usage_changed = loop_.now();
  if (!before.is_null() && !after.is_null() && rack_of(before) != rack_of(after))
    past.relabeled = loop_.now();
  if (!after.is_null()) past.rack = rack_of(after);
  note(past.drained, after.is_null() || field(after, {"spec", "unschedulable"}) == true);
  note(past.unhealthy, !is_healthy(after));
  const Json& taints = field(after, {"spec", "taints"});
  note(past.unreachable, std::any_of(taints.begin(), taints.end(), [](const Json& each) {
         return each["key"] == kUnreachableTaint;
       }));
  if (before.is_null() == after.is_null()) return;
  for (const auto& [name, each] : by_workload_) note_workload(name);
}

void ClusterPast::note_pod(const Json& before, const Json& after) {
  const std::string& app = app_of(after.is_null() ? before : after);
  if (is_idle_check(after) && node_of(before) != node_of(after))
    by_node_[node_of(after)].new_idle_check = loop_.now();
  if (is_idle_check(before) || is_idle_check(after)) return;
  const std::string from = node_of(before), to = node_of(after);
  if (from != to) by_node_[from].usage_changed = by_node_[to].usage_changed = loop_.now();
  if (!from.empty() && to.empty())
    freed_[text(before, {"metadata", "annotations", "tessera.dev/cluster-queue"})].emplace(
        loop_.now(), gpus_of(before));
  if (!is_terminating(before) && is_terminating(after)) terminated_[name_of(after)] = loop_.now();
  if (before.is_null()) by_workload_[app].created_pod = loop_.now();
  if (!before.is_null() && !has_ended(before) && !is_live(after))
    by_workload_[app].missed_pod = loop_.now();
  if (from.empty() && !to.empty()) by_workload_[app].started_pod = loop_.now();
  // A Workload of Kueue is admitted without its pods.
  const bool depends_on_pods = server_.get("workloads", app).is_null();
  if (depends_on_pods && is_live(before) && !is_live(after))
    by_workload_[app].changed = loop_.now();
  note_workload(app);
}

void ClusterPast::note_gang(const Json& before, const Json& after) {
  if (field(before, {"spec", "active"}) == false || field(after, {"spec", "active"}) == false)
    note(by_workload_[app_of_gang(after.is_null() ? before : after)].inactive,
         field(after, {"spec", "active"}) == false);
  const std::vector<std::string> old = hosts_in(admission_of(before)),
                                 held = hosts_in(admission_of(after));
  for (const std::string& node : held) {
    if (std::count(held.begin(), held.end(), node) > std::count(old.begin(), old.end(), node))
      got_slot_[app_of_gang(after) + "/" + node] = loop_.now();
  }
  if (held.size() > old.size()) by_workload_[app_of_gang(after)].missed_pod = loop_.now();
  for (const auto part : {admission_of, promise_of}) {
    if (part(before) == part(after)) continue;
    for (const Json* gang : {&before, &after}) {
      for (const std::string& node : hosts_in(part(*gang)))
        by_node_[node].usage_changed = loop_.now();
    }
  }
}

void ClusterPast::note_kueue_workload(const Json& before, const Json& after) {
  WorkloadPast& past = by_workload_[name_of(after.is_null() ? before : after)];
  const auto wants_to_run = [](const Json& workload) {
    return !workload.is_null() && !is_true(workload, "Finished") &&
           field(workload, {"spec", "active"}) != false;
  };
  const bool asks_otherwise =
      wants_to_run(before) != wants_to_run(after) ||
      field(before, {"spec", "priority"}) != field(after, {"spec", "priority"});
  if (!before.is_null() && asks_otherwise) past.changed = loop_.now();
  note_waiting(past, wants_to_run(after) && !is_true(after, "QuotaReserved"));
  if (after.is_null()) return;
  past.priorities.insert(number(after, {"spec", "priority"}));
  past.queues.insert(text(after, {"spec", "queueName"}));
  past.most_gpus = number(after, {"spec", "podSets", "count"}) *
                   gpus_of(field(after, {"spec", "podSets", "template"}));
}

void ClusterPast::note_workload(const std::string& name) {
  if (!server_.get("workloads", name).is_null()) return;
  if (const Json& group = server_.get("podgroups", name);
      !field(group, {"spec", "subGroups"}).is_null())
    return note_tree(group);
  const Json& owner = workloads_.owner(name);
  WorkloadPast& past = by_workload_[name];
  const std::int64_t runs = running(name);
  std::int64_t succeeded = 0;  // The Job may not have counted these yet.
  std::int64_t live = 0;
  bool has_unbound = false, has_waiting = false;
  std::int64_t staying = runs;  // The controller is about to delete the pods that were scaled away.
  const std::int64_t ranks =
      number(owner, {"spec", is_service(owner) ? "replicas" : "completions"});
  for (const std::string& each : workloads_.pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    staying -= !owner.is_null() && is_running(pod) && index_of(pod) >= ranks ? 1 : 0;
    succeeded += text(pod, {"status", "phase"}) == "Succeeded" ? 1 : 0;
    live += is_live(pod) ? 1 : 0;
    if (!is_live(pod) || !text(pod, {"spec", "nodeName"}).empty()) continue;
    (node_of(pod).empty() ? has_waiting : has_unbound) = true;
  }
  const Json& spec = field(owner, {"spec", "template", "spec"});
  const bool lacks_claim =
      text(spec, {"volumes", "persistentVolumeClaim", "claimName"}) == "missing";
  note_waiting(past, (runs < wanted_pods(owner) || has_waiting) && !lacks_claim);
  note(past.suspended, field(owner, {"spec", "suspend"}) == true);
  const bool is_incomplete =
      is_service(owner) ? staying <= 0 : staying < least_pods(owner) || has_unbound;
  note_incomplete(past, is_incomplete);
  const bool has_orphans = owner.is_null() && runs > 0;  // Each of them is a gang of its own.
  if (has_orphans) past.fewest_gpus = std::min(past.fewest_gpus, kGpusPerNode);
  if (owner.is_null()) return;
  past.least = std::min(past.least, least_pods(owner) - succeeded);
  note(past.had_pods, live + succeeded >= least_pods(owner));
  note_size(past, owner, succeeded);
  note_terms(past, owner, spec);
}

/// Pods may differ from their template.
void ClusterPast::note_size(WorkloadPast& past, const Json& owner, std::int64_t succeeded) {
  std::int64_t smallest = gpus_of(owner["spec"]["template"]), largest = smallest;
  for (const std::string& each : workloads_.pods_of(name_of(owner))) {
    smallest = std::min(smallest, gpus_of(server_.get("pods", each)));
    largest = std::max(largest, gpus_of(server_.get("pods", each)));
  }
  past.fewest_gpus = std::min(past.fewest_gpus, smallest * (least_pods(owner) - succeeded));
  past.most_gpus = std::max(past.most_gpus, largest * least_pods(owner));
}

void ClusterPast::note_tree(const Json& group) {
  WorkloadPast& past = by_workload_[name_of(group)];
  const PodsByLeaf runs = count_by_leaf([this](const Json& pod) {
    return is_running(pod) && !server_.get("nodes", node_of(pod)).is_null();
  });
  note_waiting(past, runs != count_by_leaf(is_live));
  for (const auto& [replica, is_whole] : whole_replicas(group, runs))
    note_incomplete(by_replica_[replica], !is_whole);
  note_incomplete(past, !has_enough_replicas(group, runs));
  past.fewest_gpus = 0;  // The minimum of a tree is somewhere below its whole size.
  past.most_gpus =
      std::max(past.most_gpus, kGpusPerNode * std::ssize(workloads_.pods_of(name_of(group))));
  note_terms(past, group, group["spec"]);
}

PodsByLeaf ClusterPast::count_by_leaf(const std::function<bool(const Json&)>& counts) {
  PodsByLeaf pods;
  for (const std::string& name : workloads_.pods_of(TreeService::kName)) {
    if (const Json& pod = server_.get("pods", name); counts(pod)) ++pods[leaf_of(pod)];
  }
  return pods;
}

void ClusterPast::note_waiting(WorkloadPast& past, bool waits) {
  if (waits && past.waited != kStill) past.waited_since = loop_.now();
  note(past.waited, waits);
}

void ClusterPast::note_incomplete(WorkloadPast& past, bool is_incomplete) {
  if (is_incomplete && past.incomplete < network_.lag.horizon())
    past.incomplete_since = loop_.now();
  note(past.incomplete, is_incomplete);
}

void ClusterPast::note_terms(WorkloadPast& past, const Json& owner, const Json& spec) {
  const Json& priority = server_.get("priorityclasses", text(spec, {"priorityClassName"}));
  if (!priority.is_null()) past.priorities.insert(number(priority, {"value"}));
  past.queues.insert(text(owner, {"metadata", "labels", kQueueLabel}));
}

bool ClusterPast::may_back_off(const std::string& name) {
  const std::int64_t backoff = workloads_.longest_backoff(name);
  if (backoff == 0) return false;
  std::int64_t live = 0, since = by_workload_[name].missed_pod;
  for (const std::string& each : workloads_.pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    live += is_live(pod) ? 1 : 0;
    // A pod that stays Terminating counts as gone after its grace period.
    if (is_terminating(pod)) since = std::max(since, terminated_[each] + 20 * kSecond);
  }
  return live < wanted_pods(workloads_.owner(name)) && network_.lag.horizon() < since + backoff;
}

std::int64_t ClusterPast::running(const std::string& name) {
  const std::set<std::string> pods = workloads_.pods_of(name);
  return std::count_if(pods.begin(), pods.end(), [&](const std::string& each) {
    const Json& pod = server_.get("pods", each);
    return is_running(pod) && !server_.get("nodes", node_of(pod)).is_null();
  });
}

bool ClusterPast::may_use(const Json& pod, const Json& node) {
  const std::string& claim = text(pod, {"spec", "volumes", "persistentVolumeClaim", "claimName"});
  if (node.is_null()) return true;
  const bool is_of_other_queues =
      (pool_of(node) == "cpu" && gpus_of(pod) > 0) || pool_of(node) == "lab";
  if (is_of_other_queues && text(pod, {"spec", "nodeSelector", "pool"}).empty()) return false;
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

std::set<std::string> ClusterPast::racks(const std::string& name, const std::string& part) {
  std::set<std::string> all;
  for (const std::string& each : workloads_.pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    if (is_running(pod) && part_of(pod) == part)
      all.insert(rack_of(server_.get("nodes", node_of(pod))));
  }
  all.erase("");
  return all;
}

std::map<std::string, std::int64_t> ClusterPast::booked_gpus() {
  std::map<std::string, std::int64_t> booked;
  std::multiset<std::pair<std::string, std::string>> empty_slots;  // by owner and node
  for (const auto& [name, gang] : server_.all("gangs")) {
    for (const RecordedSlot& slot : slots_of(admission_of(gang))) {
      if (slot.open) continue;
      booked[slot.node] += slot.gpus;
      empty_slots.emplace(app_of_gang(gang), slot.node);
    }
  }
  for (const auto& [name, pod] : server_.all("pods")) {
    const std::string node = node_of(pod);
    if (is_idle_check(pod)) continue;
    const bool predates_slot =
        is_terminating(pod) && terminated_[name] < got_slot_[app_of(pod) + "/" + node];
    if (!node.empty() && (predates_slot || !empty_slots.extract({app_of(pod), node})))
      booked[node] += gpus_of(pod);
  }
  return booked;
}

std::map<std::string, std::int64_t> ClusterPast::charged_gpus() {
  std::map<std::string, std::int64_t> charged;
  std::multiset<std::pair<std::string, std::string>> empty_slots;  // by owner and node
  for (const char* resource : {"gangs", "workloads"}) {
    for (const auto& [name, record] : server_.all(resource)) {
      if (is_true(record, "Finished")) continue;
      const Json& shed = field(record, {"status", "requeueState", "shed", "admission"});
      for (const Json* part : {&admission_of(record), &promise_of(record), &shed}) {
        for (const Json& each : field(*part, {"podSetAssignments"}))
          charged[text(*part, {"clusterQueue"})] += number(each, {"resourceUsage", kGpu});
      }
      for (const std::string& node : hosts_in(admission_of(record)))
        empty_slots.emplace(app_of_gang(record), node);
    }
  }
  for (const auto& [name, pod] : server_.all("pods")) {
    if (!node_of(pod).empty() && !empty_slots.extract({app_of(pod), node_of(pod)}))
      charged[text(pod, {"metadata", "annotations", "tessera.dev/cluster-queue"})] += gpus_of(pod);
  }
  return charged;
}

std::int64_t ClusterPast::gpus_freed_since(const std::string& queue, std::int64_t since) {
  std::int64_t gpus = 0;
  for (const auto& [time, each] : freed_[queue]) gpus += time >= since ? each : 0;
  return gpus;
}

bool ClusterPast::has_own_quota(const std::string& queue, std::int64_t gpus,
                                std::map<std::string, std::int64_t> charged) {
  const Json& own = server_.get("clusterqueues", queue);
  const std::string& cohort = text(own, {"spec", "cohortName"});
  std::int64_t unused = 0;
  for (const auto& [name, each] : server_.all("clusterqueues")) {
    if (name == queue || (!cohort.empty() && text(each, {"spec", "cohortName"}) == cohort))
      unused += nominal_gpus(each) - charged[name];
  }
  return gpus <= std::min(unused, nominal_gpus(own) - charged[queue]);
}

}  // namespace tessera::simulation
