// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/cluster.h"

#include "server/service/log.h"

namespace tessera::simulation {

Cluster::Cluster(std::uint64_t seed) : loop(seed) {
  tessera::server::configure_log(tessera::config::LogLevel::kOff,
                                 tessera::config::LogFormat::kText);
}

void Cluster::add_rack(const std::string& rack, std::int64_t nodes, const std::string& pool) {
  for (std::int64_t i = 0; i < nodes; ++i)
    server.put("nodes", node_manifest(rack + "-" + std::to_string(i), rack, pool));
}

void Cluster::add_cpu_flavor() {
  Json node = node_manifest("cpu-0", "", "cpu"), flavor = named("cpu");
  node["metadata"]["labels"].erase(kRackLabel);
  node["status"]["allocatable"].erase(kGpu);
  flavor["spec"]["nodeLabels"]["pool"] = "cpu";
  server.put("nodes", node);
  server.put("resourceflavors", flavor);
  for (auto [name, queue] : FakeApiServer::Objects(server.all("clusterqueues"))) {
    Json& flavors = queue["spec"]["resourceGroups"][0]["flavors"];
    Json first{{"name", "cpu"}};
    first["resources"][0] = {{"name", kGpu}, {"nominalQuota", 0}};
    flavors.insert(flavors.begin(), first);
    server.put("clusterqueues", queue);
  }
}

void Cluster::add_second_cohort(std::int64_t nodes) {
  add_rack("lab", nodes, "lab");
  add_queue("lab", kGpusPerNode * nodes, true);
  Json flavor = named("lab"), queue = server.get("clusterqueues", "lab");
  flavor["spec"] = {{"topologyName", "racks"}, {"nodeLabels", {{"pool", "lab"}}}};
  queue["spec"]["cohortName"] = "lab";
  queue["spec"]["resourceGroups"][0]["flavors"][0]["name"] = "lab";
  server.put("resourceflavors", flavor);
  server.put("clusterqueues", queue);
}

void Cluster::taint_gpu_nodes() {
  controllers.taint_gpu_nodes();
  workloads.inject("", tolerate_gpu_nodes);
}

void Cluster::add_queue(const std::string& name, std::int64_t gpus, bool in_cohort) {
  Json topology = named("racks"), flavor = named("gpu"), local = named(name);
  for (const char* label : {kRackLabel, "kubernetes.io/hostname"})
    topology["spec"]["levels"].push_back({{"nodeLabel", label}});
  flavor["spec"] = {{"topologyName", "racks"}, {"nodeLabels", {{"pool", "gpu"}}}};
  local["spec"]["clusterQueue"] = name;
  server.put("topologies", topology);
  server.put("resourceflavors", flavor);
  server.put("clusterqueues", cluster_queue_manifest(name, gpus, in_cohort));
  server.put("localqueues", local);
}

void Cluster::share_by_use(ReplicaOptions& options) {
  options.configuration +=
      "admissionFairSharing: {usageHalfLifeTime: 5m, usageSamplingInterval: 10s, acrossQueues: "
      "true}\n";
  server.put("configmaps", named("tessera-usage"));
  Json change;
  change["spec"]["admissionScope"]["admissionMode"] = "UsageBasedAdmissionFairSharing";
  for (const auto& [name, queue] : server.all("clusterqueues"))
    server.patch("clusterqueues", name, change);
}

std::int64_t Cluster::stored_use(const std::string& queue, const char* key) {
  const Json ledger = Json::parse(
      text(server.get("configmaps", "tessera-usage"), {"data", "ledger"}), nullptr, false);
  for (const Json& each : field(ledger, {"entries"})) {
    if (each["account"] == Json{{"kind", "ClusterQueue"}, {"name", queue}})
      return number(each, {key});
  }
  return -1;
}

void Cluster::check_stored_use() {
  if (server.all("configmaps").empty()) return;
  std::map<std::string, std::int64_t> held;
  for (const char* resource : {"gangs", "workloads"}) {
    for (const auto& [name, each] : server.all(resource)) {
      if (is_true(each, "Finished")) continue;
      for (const Json& pod_set : field(admission_of(each), {"podSetAssignments"}))
        held[text(admission_of(each), {"clusterQueue"})] +=
            number(pod_set, {"resourceUsage", kGpu});
    }
  }
  for (const auto& [name, queue] : server.all("clusterqueues")) {
    if (const std::int64_t charged = stored_use(name, "gpus"); charged != held[name])
      checker.report(2, "the ledger charges " + name + " for " + std::to_string(charged) +
                            " GPUs, and not " + std::to_string(held[name]));
  }
}

void Cluster::add_volume(const std::string& claim, const std::string& label,
                         const std::string& value) {
  Json volume = named(claim), own = named(claim);
  volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0] = {
      {"key", label}, {"operator", "In"}, {"values", Json::array({value})}};
  own["spec"]["volumeName"] = claim;
  own["status"]["phase"] = "Bound";
  server.put("persistentvolumes", volume);
  server.put("persistentvolumeclaims", own);
}

void Cluster::add_daemon_pods() {
  server.set_page_size(2);
  const auto& nodes = server.all("nodes");
  for (std::int64_t i = 0; i < 18; ++i) {
    Json pod = named("agent-" + std::to_string(i));
    pod["metadata"]["labels"]["app"] = "agent";
    pod["metadata"]["ownerReferences"][0] = {{"apiVersion", "apps/v1"},
                                             {"kind", "DaemonSet"},
                                             {"name", "agent"},
                                             {"uid", "agent"},
                                             {"controller", true}};
    pod["spec"]["containers"][0] = {{"name", "main"},
                                    {"resources", {{"requests", {{"cpu", "1"}}}}}};
    pod["spec"]["nodeName"] = std::next(nodes.begin(), i % std::ssize(nodes))->first;
    pod["status"]["phase"] = "Pending";
    server.put("pods", pod);
  }
}

void Cluster::send_steady_events(std::int64_t duration) {
  for (std::int64_t delay = 0; delay < duration; delay += 5 * kMillisecond) {
    loop.after(delay, [this] {
      server.patch("pods", "agent-0",
                   {{"metadata", {{"labels", {{"time", std::to_string(loop.now())}}}}}});
    });
  }
}

Replica& Cluster::start(ReplicaOptions options) {
  return replicas.emplace_back(network, "replica-" + std::to_string(replicas.size()),
                               std::move(options));
}

std::set<std::string> Cluster::running(const std::string& owner) {
  std::set<std::string> names = workloads.pods_of(owner);
  names.insert(owner);
  std::erase_if(names,
                [&](const std::string& name) { return !is_running(server.get("pods", name)); });
  return names;
}

Json Cluster::gang_status(const std::string& owner) {
  for (const auto& [name, gang] : server.all("gangs")) {
    if (owner_of(gang) == owner) return gang["status"];
  }
  return {};
}

bool Cluster::has_backoff() {
  const auto& gangs = server.all("gangs");
  return std::any_of(gangs.begin(), gangs.end(), [](const auto& each) {
    return text(each.second, {"status", "reason"}) == "Backoff";
  });
}

std::string Cluster::events(const std::string& name) {
  std::string lines;
  for (const auto& [key, event] : server.all("events")) {
    if (text(event, {"regarding", "name"}) == name)
      lines += text(event, {"reason"}) + ": " + text(event, {"note"}) + "\n";
  }
  return lines;
}

}  // namespace tessera::simulation
