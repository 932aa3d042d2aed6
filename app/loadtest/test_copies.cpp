// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/test_copies.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>

#include "actors/queues/gang_profile.h"
#include "app/loadtest/test_input.h"
#include "config/duration.h"
#include "ingest/fields/api_names.h"
#include "output/json/json_text.h"
#include "output/json/pod_set_json.h"
#include "output/json/workload_json.h"
#include "server/objects/workload_store.h"
#include "topology/nodes/device_sets.h"
#include "topology/nodes/locks.h"

namespace tessera::app {
namespace {

using topology::AskedText;
using topology::Symbol;

constexpr const char* kKueueApi = "kueue.x-k8s.io/v1beta2";

const char* name_in(const auto& names, auto value) {
  return names.at(static_cast<std::size_t>(value));
}

const char* stop_policy_name(core::StopPolicy policy) {
  return name_in(std::array{"None", "Hold", "HoldAndDrain"}, policy);
}

nlohmann::ordered_json weight_json(std::int64_t billionths) {
  return {{"weight", std::to_string(billionths) + "n"}};
}

nlohmann::ordered_json taints_json(const std::vector<topology::Taint>& taints) {
  auto out = nlohmann::ordered_json::array();
  for (const topology::Taint& each : taints) {
    out.push_back({{"key", each.key.view()},
                   {"value", each.value.view()},
                   {"effect", name_in(std::array{"NoSchedule", "PreferNoSchedule", "NoExecute"},
                                      each.effect)}});
  }
  return out;
}

nlohmann::ordered_json preemption_json(const core::PreemptionPolicy& policy) {
  constexpr std::array kWhom = {"Never", "LowerPriority", "LowerOrNewerEqualPriority", "Any"};
  nlohmann::ordered_json out{{"withinClusterQueue", name_in(kWhom, policy.within_queue)},
                             {"reclaimWithinCohort", name_in(kWhom, policy.within_cohort)}};
  if (!policy.while_borrowing) return out;
  out["borrowWithinCohort"]["policy"] = "LowerPriority";
  if (policy.highest_priority != INT64_MAX)
    out["borrowWithinCohort"]["maxPriorityThreshold"] = policy.highest_priority;
  return out;
}

}  // namespace

TestCopies::TestCopies(const core::Inventory& cluster, std::string run, Resources resources,
                       double speed, config::Profile profile)
    : cluster_(cluster),
      run_(std::move(run)),
      resources_(resources),
      speed_(speed),
      profile_(std::move(profile)) {
  placing_labels_.insert(topology::hostname_label().str());
  for (const topology::TopologySpec& each : cluster.topologies) {
    for (const topology::TopologyLevel& level : each.levels)
      placing_labels_.insert(level.label.str());
  }
  for (const core::FlavorRecord& flavor : cluster.flavors) {
    for (const auto& [key, value] : flavor.node_labels) placing_labels_.insert(key.str());
  }
  for (const core::LocalQueueRecord& queue : cluster.local_queues)
    ++local_queues_by_name_[queue.name];
}

std::string TestCopies::own_name(std::string_view name) const {
  const std::string own = name.empty() ? run_ : (run_ + "-").append(name);
  return own.size() > ingest::kLongestLabel ? ingest::with_hash(own, own) : own;
}

std::string TestCopies::label_value(std::string_view key, std::string_view value) const {
  return placing_labels_.contains(key) ? own_name(value) : std::string(value);
}

/// All copies are in one namespace. A queue keeps its name if it can, so that profileRules match.
std::string TestCopies::local_queue(const std::string& space, const std::string& name) const {
  const auto same = local_queues_by_name_.find(name);
  return same != local_queues_by_name_.end() && same->second > 1 ? own_name(space + "." + name)
                                                                 : name;
}

Symbol TestCopies::resource(Symbol real) const {
  if (resources_ == Resources::kReal || real == topology::pods_resource()) return real;
  std::string name = real == topology::gpu_resource() ? "gpu" : real.str();
  std::ranges::replace(name, '/', '.');
  return Symbol(std::string(kTestResources) + name);
}

/// Host ports and devices with attributes have no names in an object, so they are left out.
topology::Amounts TestCopies::amounts(const topology::Amounts& real) const {
  topology::Amounts out;
  for (const topology::Amount& each : real) {
    if (!topology::is_lock(each.resource) && !topology::is_device_set(each.resource))
      out.set(resource(each.resource), each.value);
  }
  return out;
}

topology::NodeFilter TestCopies::filter(topology::NodeFilter real) const {
  const auto rename = [&](topology::NodeSelectorTerm& term) {
    for (topology::LabelRequirement& each : term.expressions) {
      for (AskedText& value : each.values)
        value = AskedText(label_value(each.key.view(), value.view()));
    }
    for (topology::LabelRequirement& each : term.fields) {
      for (AskedText& value : each.values) value = AskedText(own_name(value.view()));
    }
  };
  if (real.required) std::ranges::for_each(*real.required, rename);
  for (topology::PreferredTerm& each : real.preferred) rename(each.term);
  for (auto& [key, value] : real.node_selector)
    value = AskedText(label_value(key.view(), value.view()));
  real.node_selector.emplace_back(live::kLoadTestLabel, run_);
  topology::Toleration& toleration = real.tolerations.emplace_back();
  toleration.key = AskedText(live::kLoadTestLabel);
  toleration.op = topology::TolerationOperator::kExists;
  return real;
}

std::int64_t TestCopies::scaled(std::int64_t time) const {
  constexpr std::int64_t kMillisecond = 1'000'000;
  if (time <= 0 || time == INT64_MAX) return time;
  return kMillisecond *
         std::max(1LL, std::llround(static_cast<double>(time) / speed_ / kMillisecond));
}

TestCopies::Json TestCopies::object(const char* api_version, const char* kind,
                                    const std::string& name) const {
  Json out{{"apiVersion", api_version}, {"kind", kind}};
  out["metadata"] = {{"name", name}, {"namespace", namespace_name()}};
  out["metadata"]["labels"][live::kLoadTestLabel] = run_;
  return out;
}

std::string TestCopies::node_line(const topology::NodeRecord& node, bool has_failed) const {
  Json out = object("v1", "Node", own_name(node.name.view()));
  for (const auto& [key, value] : node.labels) {
    if (key.view() != live::kLoadTestLabel)
      out["metadata"]["labels"][key.view()] = label_value(key.view(), value.view());
  }
  std::vector<topology::Taint> taints = node.taints;
  taints.push_back({Symbol(live::kLoadTestLabel), {}});
  out["spec"] = {{"taints", taints_json(taints)}, {"unschedulable", node.unschedulable}};
  out["status"]["allocatable"] = output::amounts_json(amounts(node.allocatable));
  out["status"]["conditions"].push_back(
      {{"type", "Ready"}, {"status", node.ready && !has_failed ? "True" : "False"}});
  return output::json_line(out);
}

TestCopies::Json TestCopies::flavor_spec(const core::FlavorRecord& flavor) const {
  Json spec{{"nodeTaints", taints_json(flavor.node_taints)}};
  spec["nodeLabels"][live::kLoadTestLabel] = run_;
  for (const auto& [key, value] : flavor.node_labels)
    spec["nodeLabels"][key.view()] = own_name(value.view());
  for (const topology::Toleration& each : flavor.tolerations)
    spec["tolerations"].push_back(output::toleration_json(each));
  if (!flavor.topology.empty()) spec["topologyName"] = own_name(flavor.topology);
  return spec;
}

TestCopies::Json TestCopies::quota_spec(const std::vector<core::ResourceGroup>& groups,
                                        std::int64_t weight) const {
  Json spec{{"fairSharing", weight_json(weight)}};
  for (const core::ResourceGroup& group : groups) {
    Json& out = spec["resourceGroups"].emplace_back();
    for (const Symbol each : group.covered)
      out["coveredResources"].push_back(resource(each).view());
    for (const core::FlavorQuotas& flavor : group.flavors) {
      Json& of_flavor = out["flavors"].emplace_back();
      of_flavor["name"] = cluster_.has_flavors ? own_name(flavor.flavor) : flavor.flavor;
      for (const core::ResourceQuota& quota : flavor.resources) {
        const std::string_view name = resource(quota.resource).view();
        Json& own = of_flavor["resources"].emplace_back();
        own = {{"name", name}, {"nominalQuota", topology::amount_text(name, quota.nominal)}};
        if (quota.borrowing_limit)
          own["borrowingLimit"] = topology::amount_text(name, *quota.borrowing_limit);
        if (quota.lending_limit)
          own["lendingLimit"] = topology::amount_text(name, *quota.lending_limit);
      }
    }
  }
  return spec;
}

/// As in a simulation, the admission checks count as ready, so the copy has none.
TestCopies::Json TestCopies::queue_spec(const core::ClusterQueueRecord& queue) const {
  Json spec = quota_spec(queue.groups, queue.weight);
  if (!queue.cohort.empty()) spec["cohortName"] = own_name(queue.cohort);
  spec["namespaceSelector"] = Json::object();
  spec["queueingStrategy"] = name_in(std::array{"BestEffortFIFO", "StrictFIFO"}, queue.strategy);
  spec["stopPolicy"] = stop_policy_name(queue.stop);
  spec["preemption"] = preemption_json(queue.preemption);
  spec["flavorFungibility"] = {
      {"whenCanBorrow", queue.borrow_tries_next_flavor ? "TryNextFlavor" : "MayStopSearch"},
      {"whenCanPreempt", queue.preempt_tries_next_flavor ? "TryNextFlavor" : "MayStopSearch"}};
  if (queue.prefers_preemption) spec["flavorFungibility"]["preference"] = "PreemptionOverBorrowing";
  if (queue.shares_by_use)
    spec["admissionScope"]["admissionMode"] = "UsageBasedAdmissionFairSharing";
  return spec;
}

TestCopies::Json TestCopies::kai_queue_spec(const core::KaiQueueRecord& queue) const {
  constexpr double kMegabyte = 1e6, kThousandths = 1e3;
  const auto quota = [](const core::KaiQuota& own, double unit) -> Json {
    const auto amount = [unit](std::int64_t value) {
      return value == topology::kUnlimited ? -1 : static_cast<double>(value) / unit;
    };
    return {{"quota", amount(own.deserved)},
            {"limit", amount(own.limit)},
            {"overQuotaWeight", static_cast<double>(own.over_quota_weight) / kThousandths}};
  };
  Json spec{{"priority", queue.priority}};
  spec["resources"] = {{"cpu", quota(queue.cpu, 1)},
                       {"memory", quota(queue.memory, kMegabyte)},
                       {"gpu", quota(queue.gpu, 1)}};
  if (!queue.parent.empty()) spec["parentQueue"] = own_name(queue.parent);
  if (queue.preempt_min_runtime)
    spec["preemptMinRuntime"] = config::duration_text(scaled(*queue.preempt_min_runtime));
  if (queue.reclaim_min_runtime)
    spec["reclaimMinRuntime"] = config::duration_text(scaled(*queue.reclaim_min_runtime));
  return spec;
}

std::vector<std::string> TestCopies::definitions() const {
  std::vector<std::string> lines;
  const auto add = [&](const char* kind, const std::string& name, Json spec,
                       const char* version = kKueueApi) {
    Json out = object(version, kind, name);
    out["spec"] = std::move(spec);
    lines.push_back(output::json_line(out));
  };
  for (const topology::TopologySpec& each : cluster_.topologies) {
    const bool is_used = cluster_.has_flavors ? std::ranges::contains(cluster_.flavors, each.name,
                                                                      &core::FlavorRecord::topology)
                                              : !each.derived && resources_ == Resources::kReal;
    Json spec;
    for (const topology::TopologyLevel& level : each.levels)
      spec["levels"].push_back({{"nodeLabel", level.label.view()}});
    if (is_used) add("Topology", own_name(each.name), std::move(spec));
  }
  for (const core::FlavorRecord& each : cluster_.flavors) {
    if (cluster_.has_flavors) add("ResourceFlavor", own_name(each.name), flavor_spec(each));
  }
  for (const core::CohortRecord& each : cluster_.cohorts) {
    Json spec = quota_spec(each.groups, each.weight);
    if (!each.parent.empty()) spec["parentName"] = own_name(each.parent);
    add("Cohort", own_name(each.name), std::move(spec));
  }
  for (const core::ClusterQueueRecord& each : cluster_.cluster_queues)
    add("ClusterQueue", own_name(each.name), queue_spec(each));
  for (const core::LocalQueueRecord& each : cluster_.local_queues) {
    add("LocalQueue", local_queue(each.namespace_name, each.name),
        {{"clusterQueue", own_name(each.cluster_queue)},
         {"stopPolicy", stop_policy_name(each.stop)},
         {"fairSharing", weight_json(each.weight)}});
  }
  for (const core::KaiQueueRecord& each : cluster_.kai_queues)
    add("Queue", own_name(each.name), kai_queue_spec(each), "scheduling.run.ai/v2");
  return lines;
}

std::string TestCopies::workload_line(const core::Workload& gang, const std::string& name) const {
  core::Workload copy;
  copy.namespace_name = namespace_name();
  copy.name = name;
  copy.queue_is_kai = gang.queue_is_kai;
  copy.queue =
      gang.queue_is_kai ? own_name(gang.queue) : local_queue(gang.namespace_name, gang.queue);
  copy.priority = gang.priority;
  copy.preemptible = gang.preemptible;
  copy.limit = scaled(gang.limit);
  copy.checkpoint_interval = scaled(gang.checkpoint_interval);
  const config::Profile& own = core::profile_of(gang, profile_);
  if (own.max_patience > 0)
    copy.max_patience = scaled(std::min(gang.longest_patience(), own.max_patience));
  copy.locality_wait = scaled(gang.locality_wait < 0 ? own.locality_wait : gang.locality_wait);
  copy.gang = gang.gang;
  for (solver::PodSet& pods : copy.gang.pod_sets) {
    pods.request = amounts(pods.request);
    pods.filter = filter(std::move(pods.filter));
  }
  for (solver::GangGroup& group : copy.gang.groups) {
    if (cluster_.has_flavors && !group.topology.topology.empty())
      group.topology.topology = own_name(group.topology.topology);
  }
  Json none;
  Json out = output::request_json(copy, output::AssignmentVersion::kV1Beta2, none);
  out["metadata"]["labels"][live::kLoadTestLabel] = run_;
  const std::int64_t grace =
      scaled(std::min(profile_.max_grace, gang.grace_seconds * config::kNanosPerSecond));
  for (Json& pods : out["spec"]["podSets"]) {
    pods["template"]["spec"]["terminationGracePeriodSeconds"] =
        (grace + config::kNanosPerSecond / 2) / config::kNanosPerSecond;
  }
  return output::json_line(out);
}

}  // namespace tessera::app
