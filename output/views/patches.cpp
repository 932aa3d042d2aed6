// SPDX-License-Identifier: Apache-2.0
#include "output/views/patches.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <span>
#include <unordered_map>

#include "ingest/drafts/shapes.h"
#include "ingest/groups/grouping.h"
#include "ingest/objects/job_parts.h"
#include "output/json/json_text.h"
#include "output/json/placed_assignment.h"
#include "output/views/ungating.h"

namespace tessera::output {
namespace {

struct AdmittedPodSet {
  std::int64_t count = 0;
  Assignment assignment;
  ingest::PodList pods;
};
using AdmittedPodSets = std::map<std::string, AdmittedPodSet, std::less<>>;

/// Nothing while an admission check is not ready, and once the workload is evicted or finished.
AdmittedPodSets admitted_before(const core::WorkloadStatus& status) {
  AdmittedPodSets sets;
  const auto ready = [](const core::WorkloadCheck& check) {
    return check.state == core::CheckState::kReady;
  };
  if (!status.admission || status.finished || status.evicted ||
      !std::all_of(status.checks.begin(), status.checks.end(), ready))
    return sets;
  for (const core::PodSetAssignment& held : status.admission->pod_sets) {
    AdmittedPodSet& set = sets[held.name];
    set.count = held.count;
    for (const topology::Symbol level : held.levels) set.assignment.levels.push_back(level.str());
    for (const core::DomainList::Domain domain : held.domains) {
      set.assignment.domains.push_back({{}, domain.pods});
      for (const topology::Symbol value : domain.values)
        set.assignment.domains.back().values.push_back(value.str());
    }
  }
  return sets;
}

void add_decided(const core::ClusterView& cluster, const core::Decision& decision,
                 AdmittedPodSets& sets) {
  if (decision.outcome != core::Outcome::kPlaced || !decision.waits_for_checks.empty()) return;
  for (std::size_t i = 0; i < decision.pod_sets.size(); ++i) {
    if (decision.pod_sets[i].topology_flavor.empty()) continue;
    const Assignment more = assignment_of(cluster, decision.pod_sets[i]);
    AdmittedPodSet& set = sets[cluster.workload(decision.workload).gang.pod_sets[i].name];
    set.count += decision.pod_sets[i].count;
    set.assignment.levels = more.levels;
    set.assignment.domains.insert(set.assignment.domains.end(), more.domains.begin(),
                                  more.domains.end());
  }
}

/// A pod is of the pod set that Kueue's label names; else of that of its leaf or role.
void add_pods_to_sets(const ingest::Loaded& input, std::vector<AdmittedPodSets>& admitted) {
  const ingest::Grouping& grouping = *input.grouping;
  std::unordered_map<const ingest::PodObject*, std::string> by_rule;
  for (const ingest::GangDraft& gang : grouping.gangs) {
    const bool tree = input.inventory.workloads[gang.workload].gang.is_tree();
    for (const ingest::GangMember& each : gang.members) {
      if (each.leaf != nullptr)
        by_rule[each.pod] = ingest::dns_label(tree && !each.leaf->name.empty()
                                                  ? each.leaf->name
                                                  : gang.shape->roles[each.leaf->role].pods.name);
    }
  }
  for (std::size_t i = 0; i < grouping.pods.size(); ++i) {
    const ingest::PodObject& pod = grouping.pods[i];
    if (pod.ended || grouping.workload_of_pod[i] == ingest::Grouping::kNone) continue;
    AdmittedPodSets& sets = admitted[grouping.workload_of_pod[i]];
    auto set = sets.find(pod.header.label(ingest::kPodSetLabel));
    if (set == sets.end()) set = sets.find(by_rule[&pod]);
    if (set != sets.end() && !set->second.assignment.levels.empty())
      set->second.pods.push_back(&pod);
  }
}

nlohmann::ordered_json patch_json(const ingest::PodObject& pod, const Assignment& assignment,
                                  const AssignedDomain& domain) {
  nlohmann::ordered_json spec;
  for (std::size_t i = 0; i < assignment.levels.size(); ++i)
    spec["nodeSelector"][assignment.levels[i]] = domain.values[i];
  spec["schedulingGates"] = nlohmann::ordered_json::array();
  for (const std::string& gate : pod.gates) {
    if (gate != kTopologyGate) spec["schedulingGates"].push_back({{"name", gate}});
  }
  return {{"spec", std::move(spec)}};
}

using PatchLines =
    std::map<const ingest::PodObject*, std::string>;  // pods lie in one list, in order

Result<PatchLines> patch_lines(const core::Workload& workload, const AdmittedPodSets& sets) {
  PatchLines lines;
  for (std::size_t p = 0; p < workload.gang.pod_sets.size(); ++p) {
    const auto found = sets.find(workload.gang.pod_sets[p].name);
    if (found == sets.end() || found->second.pods.empty()) continue;
    const auto& [count, assignment, pods] = found->second;
    const Result<Ungating> ungated =
        ungate(workload.gang, p, count, assignment, pods, workload.status.unhealthy_nodes);
    if (!ungated) return fail(ungated.error());
    for (const auto& [pod, domain] : ungated->pods) {
      lines[pod] = json_line({{"namespace", workload.namespace_name},
                              {"pod", pod->header.name},
                              {"workload", workload.name},
                              {"podSet", found->first},
                              {"order", ungated->order},
                              {"patch", patch_json(*pod, assignment, *domain)}});
    }
  }
  return lines;
}

}  // namespace

std::vector<Error> write_patches(const ingest::Loaded& input, const core::ClusterView& cluster,
                                 std::span<const core::Decision> decisions, const TextSink& out) {
  std::vector<AdmittedPodSets> admitted;
  for (const core::Workload& workload : input.inventory.workloads)
    admitted.push_back(admitted_before(workload.status));
  for (const core::Decision& decision : decisions)
    add_decided(cluster, decision, admitted[decision.workload]);
  add_pods_to_sets(input, admitted);
  std::vector<Error> errors;
  PatchLines all;
  for (std::size_t w = 0; w < admitted.size(); ++w) {
    if (Result<PatchLines> lines = patch_lines(input.inventory.workloads[w], admitted[w])) {
      all.merge(*lines);
    } else {
      errors.push_back(lines.error());
    }
  }
  for (const auto& line : all) out(line.second);
  return errors;
}

}  // namespace tessera::output
