// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/kueue.h"

namespace tessera::simulation {
namespace {

const Json& assignment_of(const Json& workload) {
  return field(workload, {"status", "admission", "podSetAssignments"});
}

}  // namespace

Kueue::Kueue(Cluster& cluster) : cluster_(cluster), server_(cluster.server) {
  server_.install("workloads");
  server_.install("admissionchecks");
  server_.observe([this](const std::string& resource, const Json& before, const Json& after) {
    const Json& object = after.is_null() ? before : after;
    if (resource == "workloads") queue(name_of(object));
    if (resource == "pods" && !workload(app_of(object)).is_null()) queue(app_of(object));
    if (resource != "nodes") return;
    for (const auto& [name, each] : server_.all("workloads")) queue(name);
  });
}

void Kueue::delegate(const std::string& queue, const Json& to) {
  Json change;
  change["spec"]["namespaceSelector"]["matchLabels"]["tessera.dev/scheduler"] = to;
  server_.patch("clusterqueues", queue, change);
}

Json Kueue::manifest(const JobSpec& job, std::int64_t priority) {
  Json out = named(job.name);
  out["spec"] = {{"queueName", job.queue}, {"priority", priority}};
  out["spec"]["podSets"][0] = {{"name", "main"},
                               {"count", job.pods},
                               {"template", {{"spec", pod_manifest(job)["spec"]}}},
                               {"topologyRequest", {{"required", kRackLabel}}}};
  return out;
}

void Kueue::admit(const std::string& name, const std::vector<std::string>& hosts) {
  Json slice{{"domainCount", hosts.size()}, {"podCounts", {{"universal", 1}}}};
  slice["valuesPerLevel"][0]["individual"]["roots"] = hosts;
  Json own{{"name", "main"}, {"count", hosts.size()}, {"flavors", {{kGpu, "gpu"}}}};
  own["resourceUsage"][kGpu] = std::to_string(std::ssize(hosts) * kGpusPerNode);
  own["topologyAssignment"] = {{"levels", Json::array({"kubernetes.io/hostname"})},
                               {"slices", Json::array({slice})}};
  Json change = workload(name);
  change["status"]["admission"] = {{"clusterQueue", text(change, {"spec", "queueName"})},
                                   {"podSetAssignments", Json::array({own})}};
  change["status"]["conditions"] = Json::array({{{"type", "QuotaReserved"}, {"status", "True"}}});
  server_.put("workloads", change);
}

void Kueue::set_condition(const std::string& name, const std::string& type, bool holds,
                          const std::string& reason) {
  Json all =
      Json::array({{{"type", type}, {"status", holds ? "True" : "False"}, {"reason", reason}}});
  for (const Json& each : field(workload(name), {"status", "conditions"})) {
    if (each["type"] != type) all.push_back(each);
  }
  server_.patch("workloads", name, {{"status", {{"conditions", all}}}});
}

std::string Kueue::overbooking() {
  std::map<std::string, std::int64_t> by_host, by_queue;
  for (const auto& [name, each] : server_.all("workloads")) {
    if (!is_true(each, "QuotaReserved") || is_true(each, "Finished")) continue;
    const std::int64_t gpus = gpus_of(field(each, {"spec", "podSets", "template"}));
    // A node that awaits its replacement holds no room, and the two writes come in any order.
    const std::string& lost = text(each, {"status", "unhealthyNodes", "name"});
    for (const std::string& host : hosts_of(each)) {
      if (host != lost && (by_host[host] += gpus) > kGpusPerNode &&
          !server_.get("nodes", host).is_null())
        return "node " + host;
    }
    by_queue[text(each, {"status", "admission", "clusterQueue"})] +=
        gpus * number(assignment_of(each), {"count"});
  }
  std::map<std::string, std::int64_t> free;
  for (const auto& [name, each] : server_.all("clusterqueues")) {
    free[each["spec"].value("cohortName", name)] +=
        number(each, {"spec", "resourceGroups", "flavors", "resources", "nominalQuota"}) -
        by_queue[name];
  }
  for (const auto& [name, gpus] : free) {
    if (gpus < 0) return "the quota of " + name;
  }
  return {};
}

void Kueue::queue(const std::string& name) {
  if (!queued_.insert(name).second) return;
  cluster_.loop.after(cluster_.loop.between(0, 300 * kMillisecond), [=, this] {
    queued_.erase(name);
    sync(name);
  });
}

void Kueue::sync(const std::string& name) {
  const Json own = workload(name);
  const bool holds = is_true(own, "QuotaReserved"), evicted = holds && is_true(own, "Evicted");
  if (is_true(own, "Finished") && condition_of(own, "Finished")["reason"] != "ByKueue") return;
  if (holds && !evicted && field(own, {"spec", "active"}) == false)
    return set_condition(name, "Evicted", true, "Deactivated");
  if (!is_true(own, "Admitted") || evicted || is_true(own, "Finished")) {
    for (const std::string& pod : cluster_.workloads.pods_of(name)) server_.delete_pod(pod);
  }
  if (own.is_null() || is_true(own, "Finished")) return;
  if (evicted && cluster_.running(name).empty()) return take_admission_back(name, "Pending");
  if (!holds && field(own, {"status", "resourceRequests"}).is_null()) return refuse(name);
  if (!holds || evicted) return;
  const std::string& check = text(own, {"status", "admissionChecks", "state"});
  if (is_true(own, "Admitted")) return run_pods(own);
  if ((check.empty() || check == "Ready") &&
      text(assignment_of(own), {"delayedTopologyRequest"}) != "Pending")
    set_condition(name, "Admitted", true);
}

void Kueue::refuse(const std::string& name) {
  if (!refusing_.insert(name).second) return;
  cluster_.loop.after(cluster_.loop.between(refusal_delay / 2, refusal_delay), [=, this] {
    refusing_.erase(name);
    take_admission_back(name, "Misconfigured");
  });
}

void Kueue::take_admission_back(const std::string& name, const std::string& reason) {
  Json status{{"admission", nullptr}, {"unhealthyNodes", nullptr}};
  status["conditions"][0] = {{"type", "QuotaReserved"}, {"status", "False"}, {"reason", reason}};
  for (const Json& each : field(workload(name), {"status", "conditions"})) {
    if (each["type"] != "QuotaReserved" && each["type"] != "Admitted")
      status["conditions"].push_back(each);
  }
  if (reason == "Misconfigured") status["resourceRequests"][0]["name"] = "main";
  server_.patch("workloads", name, {{"status", status}});
}

/// Pods that do not name Tessera are bound at once.
void Kueue::run_pods(const Json& workload) {
  const std::string& name = name_of(workload);
  std::vector<std::string> hosts = hosts_of(workload);
  std::set<std::string> unhealthy;
  for (const std::string& host : hosts) {
    if (!is_usable(server_.get("nodes", host))) unhealthy.insert(host);
  }
  if (unhealthy.size() > 1) return set_condition(name, "Evicted", true, "NodeFailures");
  for (const std::string& host : unhealthy)
    server_.patch("workloads", name, {{"status", {{"unhealthyNodes", {{{"name", host}}}}}}});
  for (const std::string& each : cluster_.workloads.pods_of(name)) {
    const Json& pod = server_.get("pods", each);
    const auto host = std::find(hosts.begin(), hosts.end(),
                                text(pod, {"spec", "nodeSelector", "kubernetes.io/hostname"}));
    if (is_terminating(pod)) continue;
    host == hosts.end() ? server_.delete_pod(each) : void(hosts.erase(host));
  }
  for (const std::string& host : hosts) {
    if (unhealthy.contains(host)) continue;
    Json pod = named(name + "-" + std::to_string(++pods_created_));
    pod["metadata"]["labels"]["app"] = name;
    pod["metadata"]["annotations"] = {{"kueue.x-k8s.io/workload", name},
                                      {"kueue.x-k8s.io/podset-required-topology", kRackLabel}};
    Json& spec = pod["spec"] = field(workload, {"spec", "podSets", "template", "spec"});
    spec["nodeSelector"]["kubernetes.io/hostname"] = host;
    if (!is_gated(pod) && !spec.contains("schedulerName")) spec["nodeName"] = host;
    server_.put("pods", pod);
  }
}

}  // namespace tessera::simulation
