// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/manifests.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <sstream>

namespace tessera::simulation {

const Json& field(const Json& object, Path path) {
  static const Json kNull;
  const Json* at = &object;
  for (const std::string_view key : path) {
    if (at->is_array() && !at->empty()) at = &at->front();
    const auto found = at->find(key);
    if (found == at->end()) return kNull;
    at = &*found;
  }
  return *at;
}

const std::string& text(const Json& object, Path path) {
  static const std::string kEmpty;
  const Json& value = field(object, path);
  return value.is_string() ? value.get_ref<const std::string&>() : kEmpty;
}

std::int64_t number(const Json& object, Path path) {
  const Json& value = field(object, path);
  if (value.is_string()) return std::stoll(value.get<std::string>());
  return value.is_null() ? 0 : value.get<std::int64_t>();
}

std::string timestamp(std::int64_t wall_time) {
  const std::time_t seconds = wall_time / 1'000'000'000;
  std::tm parts{};
  std::array<char, 32> out{};
  std::strftime(out.data(), out.size(), "%FT%TZ", gmtime_r(&seconds, &parts));
  return out.data();
}

std::int64_t wanted_pods(const Json& owner) {
  if (is_service(owner)) return size_of(owner);
  if (!field(owner, {"status", "conditions"}).empty()) return 0;
  const std::string& failed = text(owner, {"status", "failedIndexes"});
  const std::int64_t finished =
      number(owner, {"status", "succeeded"}) +
      (failed.empty() ? 0 : 1 + std::count(failed.begin(), failed.end(), ','));
  return std::min(size_of(owner), number(owner, {"spec", "completions"}) - finished);
}

std::int64_t least_pods(const Json& owner) {
  const bool is_of_kai = !text(owner, {"metadata", "labels", "kai.scheduler/queue"}).empty();
  if (is_deployment(owner) || is_of_kai) return 1;
  const std::int64_t minimum = number(
                         owner, {"metadata", "annotations", "kai.scheduler/batch-min-member"}),
                     wanted = wanted_pods(owner);
  if (minimum == 0) return wanted;
  const std::int64_t size = std::min(size_of(owner), number(owner, {"spec", "completions"}));
  return std::min(wanted, std::max<std::int64_t>(1, minimum - size + wanted));
}

bool has_ended(const Json& pod) {
  const std::string& phase = text(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

bool is_running(const Json& pod) {
  return text(pod, {"status", "phase"}) == "Running" && !is_terminating(pod);
}

bool is_ready(const Json& pod) { return is_running(pod) && is_true(pod, "Ready"); }

std::int64_t nominal_gpus(const Json& queue) {
  const Json& flavors = field(queue, {"spec", "resourceGroups", "flavors"});
  return flavors.empty() ? 0 : number(flavors.back()["resources"].back(), {"nominalQuota"});
}

bool is_usable(const Json& node) {
  return text(node, {"status", "conditions", "status"}) == "True" &&
         field(node, {"spec", "unschedulable"}) != true;
}

std::int64_t gpus_of(const Json& pod) {
  return number(pod, {"spec", "containers", "resources", "limits", kGpu});
}

std::string node_of(const Json& pod) {
  if (has_ended(pod) || is_gated(pod)) return {};
  if (const std::string& bound = text(pod, {"spec", "nodeName"}); !bound.empty()) return bound;
  const Json& names = field(
      pod, {"spec", "affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution",
            "nodeSelectorTerms", "matchFields", "values"});
  return names.empty() ? "" : names[0].get<std::string>();
}

bool is_healthy(const Json& node) {
  const Json& taints = field(node, {"spec", "taints"});
  return is_usable(node) && number(node, {"status", "allocatable", kGpu}) == kGpusPerNode &&
         text(node, {"metadata", "labels", kHealthLabel}) == "ok" &&
         std::none_of(taints.begin(), taints.end(),
                      [](const Json& each) { return each["effect"] == "NoExecute"; });
}

const Json& condition_of(const Json& object, std::string_view type) {
  static const Json kAbsent;
  for (const Json& each : field(object, {"status", "conditions"})) {
    if (text(each, {"type"}) == type) return each;
  }
  return kAbsent;
}

std::vector<std::reference_wrapper<const Json>> of_all_pod_sets(const Json& admission, Path list) {
  std::vector<std::reference_wrapper<const Json>> items;
  for (const Json& pod_set : field(admission, {"podSetAssignments"})) {
    for (const Json& item : field(pod_set, list)) items.emplace_back(item);
  }
  return items;
}

std::vector<std::string> hosts_in(const Json& admission) {
  std::vector<std::string> hosts;
  for (const Json& slice : of_all_pod_sets(admission, {"topologyAssignment", "slices"})) {
    const Json &values = slice["valuesPerLevel"].back(), &counts = slice["podCounts"];
    for (std::size_t i = 0; i < slice["domainCount"].get<std::size_t>(); ++i) {
      const Json& pods =
          counts.contains("universal") ? counts["universal"] : counts["individual"][i];
      hosts.insert(hosts.end(), pods.get<std::size_t>(),
                   values.contains("universal")
                       ? text(values, {"universal"})
                       : text(values, {"individual", "prefix"}) +
                             values["individual"]["roots"][i].get<std::string>() +
                             text(values, {"individual", "suffix"}));
    }
  }
  return hosts;
}

std::vector<RecordedSlot> slots_of(const Json& admission) {
  const std::vector<std::string> hosts = hosts_in(admission);
  std::vector<RecordedSlot> slots;
  for (const Json& run : of_all_pod_sets(admission, {"slots"})) {
    std::istringstream ranks(text(run, {"ranks"}));
    for (std::string range; std::getline(ranks, range, ',');) {
      const int last = std::stoi(range.substr(range.find('-') + 1));
      for (int rank = std::stoi(range); rank <= last; ++rank)
        slots.push_back(
            {hosts.at(slots.size()), number(run, {"requests", kGpu}), run.contains("open"), rank});
    }
  }
  return slots;
}

std::int64_t open_slots(const std::vector<RecordedSlot>& slots) {
  return std::count_if(slots.begin(), slots.end(),
                       [](const RecordedSlot& each) { return each.open; });
}

constexpr const char* kCordonKey = "node.kubernetes.io/unschedulable";

void tolerate_cordon(Json& pod) {
  pod["spec"]["tolerations"].push_back({{"key", kCordonKey}, {"operator", "Exists"}});
}

bool is_open_to(const Json& node, const Json& pod) {
  const Json& tolerations = field(pod, {"spec", "tolerations"});
  const bool tolerates = std::any_of(tolerations.begin(), tolerations.end(), [](const Json& each) {
    return text(each, {"key"}) == kCordonKey;
  });
  return is_usable(node) || (tolerates && text(node, {"status", "conditions", "status"}) == "True");
}

Json named(const std::string& name) { return {{"metadata", {{"name", name}}}}; }

Json reference_to(const Json& owner) {
  return Json::array({{{"apiVersion", owner["apiVersion"]},
                       {"kind", owner["kind"]},
                       {"name", name_of(owner)},
                       {"uid", owner["metadata"]["uid"]},
                       {"controller", true}}});
}

Json node_manifest(const std::string& name, const std::string& rack, const std::string& pool) {
  Json node = named(name);
  node["metadata"]["labels"] = {
      {"kubernetes.io/hostname", name}, {kRackLabel, rack}, {"pool", pool}, {"zone", rack}};
  node["metadata"]["labels"][kParityLabel] = std::to_string(name.back() % 2);
  node["metadata"]["labels"][kHealthLabel] = "ok";
  node["status"]["allocatable"] = {
      {"cpu", "144"}, {"pods", "110"}, {kGpu, std::to_string(kGpusPerNode)}};
  node["status"]["conditions"][0] = {{"type", "Ready"}, {"status", "True"}};
  return node;
}

Json pod_manifest(const JobSpec& pod) {
  Json out = named(pod.name);
  if (!pod.queue.empty()) out["metadata"]["labels"][kQueueLabel] = pod.queue;
  Json& spec = out["spec"];
  spec["containers"][0] = {{"name", "main"},
                           {"resources", {{"limits", {{kGpu, std::to_string(pod.gpus)}}}}}};
  out["metadata"]["labels"]["app"] = pod.name;
  if (!pod.claim.empty())
    spec["volumes"][0] = {{"name", "data"}, {"persistentVolumeClaim", {{"claimName", pod.claim}}}};
  if (!pod.pool.empty()) spec["nodeSelector"]["pool"] = pod.pool;
  if (pod.way == Way::kGate) spec["schedulingGates"][0]["name"] = "tessera.dev/gang";
  if (pod.way == Way::kBind) spec["schedulerName"] = "tessera";
  if (!pod.priority_class.empty()) spec["priorityClassName"] = pod.priority_class;
  return out;
}

Json job_manifest(const JobSpec& job) {
  Json out = pod_manifest(job), pod;
  pod["metadata"]["annotations"]["kueue.x-k8s.io/podset-required-topology"] = kRackLabel;
  pod["metadata"]["labels"]["app"] = job.name;
  pod["spec"] = out["spec"];
  if (job.slice > 0) {
    pod["metadata"]["annotations"] = {{"kueue.x-k8s.io/podset-slice-required-topology", kRackLabel},
                                      {kSliceAnnotation, std::to_string(job.slice)}};
  }
  if (job.locality_wait > 0) {
    pod["metadata"]["annotations"] = {{"kueue.x-k8s.io/podset-preferred-topology", kRackLabel}};
    out["metadata"]["annotations"]["tessera.dev/locality-wait"] =
        std::to_string(job.locality_wait) + "s";
  }
  if (job.minimum > 0) {
    pod["metadata"].erase("annotations");
    out["metadata"]["annotations"] = {
        {"kai.scheduler/batch-min-member", std::to_string(job.minimum)},
        {"kai.scheduler/topology", "racks"},
        {"kai.scheduler/topology-required-placement", kRackLabel}};
  }
  out["spec"] = {{"parallelism", job.pods},
                 {"completions", job.pods + job.more_completions},
                 {"completionMode", "Indexed"},
                 {"suspend", job.way == Way::kSuspend},
                 {"template", pod}};
  if (job.limit_seconds > 0)
    out["metadata"]["labels"][kLimitLabel] = std::to_string(job.limit_seconds);
  return out;
}

Json stateful_set_manifest(const JobSpec& set) {
  Json out = job_manifest(set);
  out["spec"] = {{"replicas", set.pods}, {"template", out["spec"]["template"]}};
  out["spec"]["template"]["spec"]["restartPolicy"] = "Always";
  return out;
}

Json deployment_manifest(const JobSpec& deployment) {
  Json out = stateful_set_manifest(deployment);
  out["spec"]["template"]["metadata"] = {
      {"labels", {{"app", deployment.name}, {kQueueLabel, deployment.queue}}}};
  return out;
}

Json cluster_queue_manifest(const std::string& name, std::int64_t gpus, bool in_cohort) {
  Json queue = named(name);
  Json& spec = queue["spec"];
  spec["namespaceSelector"] = Json::object();
  spec["preemption"]["withinClusterQueue"] = "LowerPriority";
  if (in_cohort) {
    spec["cohortName"] = "all";
    spec["preemption"]["reclaimWithinCohort"] = "Any";
  }
  Json& group = spec["resourceGroups"][0];
  group["coveredResources"][0] = kGpu;
  group["flavors"][0]["name"] = "gpu";
  group["flavors"][0]["resources"][0] = {{"name", kGpu}, {"nominalQuota", gpus}};
  return queue;
}

void tolerate_gpu_nodes(Json& pod) {
  pod["spec"]["tolerations"].push_back({{"key", kGpu}, {"operator", "Exists"}});
}

}  // namespace tessera::simulation
