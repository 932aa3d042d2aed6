// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/tree_service.h"

namespace tessera::simulation {

std::map<std::string, bool> whole_replicas(const Json& group, PodsByLeaf pods) {
  std::map<std::string, bool> replicas;
  for (const Json& each : field(group, {"spec", "subGroups"})) {
    const std::string& name = text(each, {"name"});
    bool& is_whole = replicas.try_emplace(replica_of(name), true).first->second;
    is_whole = is_whole && pods[name] >= number(each, {"minMember"});
  }
  return replicas;
}

bool has_enough_replicas(const Json& group, const PodsByLeaf& pods) {
  const std::map<std::string, bool> replicas = whole_replicas(group, pods);
  return std::count_if(replicas.begin(), replicas.end(), [](const auto& each) {
           return each.second;
         }) >= group["spec"].value("minSubGroup", std::ssize(replicas));
}

TreeService::TreeService(EventLoop& loop, FakeApiServer& server, Workloads& workloads)
    : loop_(loop), server_(server), workloads_(workloads) {
  server.install("podgroups", "scheduling.run.ai/v2alpha2");
  server.observe([this](const std::string& resource, const Json& before, const Json& after) {
    if (resource == "pods" && app_of(after.is_null() ? before : after) == kName) queue();
  });
}

void TreeService::scale_to(const std::set<std::string>& replicas) {
  Json group = named(kName);
  group["metadata"]["labels"][kQueueLabel] = pod_spec.queue;
  group["spec"] = spec;
  Json& subgroups = group["spec"]["subGroups"];
  std::erase_if(wanted_,
                [&](const auto& each) { return !replicas.contains(replica_of(each.first)); });
  for (const std::string& name : replicas) {
    subgroups.push_back(
        {{"name", name},
         {"topologyConstraint", {{"topology", "racks"}, {"requiredTopologyLevel", kRackLabel}}}});
    for (const auto& [leaf, least] :
         PodsByLeaf{{name + "-prefill", 1}, {name + "-decode", decoders}}) {
      subgroups.push_back({{"name", leaf}, {"parent", name}, {"minMember", least}});
      wanted_.try_emplace(leaf, least);
    }
  }
  server_.put("podgroups", group);
  queue();
}

void TreeService::set_pods(const std::string& leaf, std::int64_t pods) {
  if (wanted_.contains(leaf)) wanted_[leaf] = pods;
  queue();
}

void TreeService::queue() {
  if (is_queued_) return;
  is_queued_ = true;
  loop_.after(loop_.between(0, 500 * kMillisecond), [this] { sync(); });
}

void TreeService::sync() {
  is_queued_ = false;
  std::set<std::pair<std::string, std::int64_t>> existing;
  for (const std::string& name : workloads_.pods_of(kName)) {
    const Json pod = server_.get("pods", name);
    const bool is_wanted = wanted_.contains(leaf_of(pod)) && index_of(pod) < wanted_[leaf_of(pod)];
    if ((deletes_pods && !is_wanted) || text(pod, {"status", "phase"}) == "Failed")
      server_.delete_pod(name);
    if (reuses_names || !is_terminating(pod)) existing.emplace(leaf_of(pod), index_of(pod));
  }
  for (const auto& [leaf, pods] : wanted_) {
    for (std::int64_t index = 0; index < pods; ++index) {
      if (existing.contains({leaf, index})) continue;
      create_pod(leaf, index);
      if (loop_.percent(20)) return;  // The other pods come with the next batch.
    }
  }
}

void TreeService::create_pod(const std::string& leaf, std::int64_t index) {
  Json owner{{"apiVersion", "example.com/v1"},
             {"kind", "ModelService"},
             {"metadata", {{"name", kName}, {"uid", kName}}}};
  owner["spec"]["template"] = pod_manifest(pod_spec);
  Json pod = workloads_.next_pod(owner, index);
  Json& metadata = pod["metadata"];
  ++pods_created_;
  metadata["name"] =
      std::string(kName) + "-" + leaf + "-" + std::to_string(reuses_names ? index : pods_created_);
  metadata["labels"]["kai.scheduler/subgroup-name"] = leaf;
  metadata["annotations"]["pod-group-name"] = kName;
  server_.put("pods", pod);
}

}  // namespace tessera::simulation
