// SPDX-License-Identifier: Apache-2.0
#include "ingest/link/together.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "ingest/groups/group_levels.h"
#include "ingest/objects/job_parts.h"
#include "model/delegation.h"
#include "model/groups_by_pod_sets.h"
#include "topology/derive.h"

namespace tessera::ingest {
namespace {

/// Every level that the gang names. An empty name stands for `unconstrained`.
std::vector<topology::Symbol> own_levels(const solver::Gang& gang) {
  std::vector<topology::Symbol> levels;
  const auto add = [&](const std::optional<topology::Symbol>& level) {
    if (level) levels.push_back(*level);
  };
  for (const solver::GangGroup& group : gang.groups) {
    for (const auto& level : group.levels()) add(level);
  }
  for (const solver::PodSet& each : gang.pod_sets) {
    for (const auto& level :
         {each.topology.required, each.topology.preferred, each.topology.balance})
      add(level);
    for (const solver::SliceLayer& layer : each.topology.layers) add(layer.level);
    if (each.topology.unconstrained) levels.emplace_back();
  }
  return levels;
}

/// Where the required and the preferred level of these pod sets together stand. Both are null if
/// there is no such place.
std::pair<std::optional<topology::Symbol>*, std::optional<topology::Symbol>*> levels_of(
    const PodSetNameSet& names, const std::string& topology, core::Workload& workload) {
  solver::Gang& gang = workload.gang;
  if (!gang.is_tree() && names.size() == 1) {
    solver::PodSet& only =
        *std::find_if(gang.pod_sets.begin(), gang.pod_sets.end(),
                      [&](const auto& each) { return names.contains(each.name); });
    if (!only.unit.empty() || only.topology.unconstrained || only.topology.preferred) return {};
    return {&only.topology.required, &only.topology.preferred};
  }
  solver::GangGroup* own = group_of_pod_sets(names, workload);
  if (own == nullptr) return {};
  for (solver::GangGroup& group : gang.groups) {
    if (group.topology.topology.empty()) group.topology.topology = topology;
  }
  return {&own->topology.required, &own->topology.preferred};
}

/// How a group names the topology: not at all if it is the only one.
std::string name_in_groups(const core::Inventory& inventory, const topology::TopologySpec& own) {
  return inventory.topologies.size() > 1 ? own.name : "";
}

/// Those with the most pod sets come first, so that a gang becomes a tree before a pod set of it
/// gets a level.
std::vector<const PodSetsByName::value_type*> widest_first(const PodSetsByName& all) {
  std::vector<const PodSetsByName::value_type*> order;
  for (const auto& each : all) order.push_back(&each);
  std::stable_sort(order.begin(), order.end(), [](const auto* a, const auto* b) {
    return a->second.size() > b->second.size();
  });
  return order;
}

/// Returns the pod sets of a flat gang that share one topology request, if these are among them.
std::vector<solver::PodSet*> unit_of(const PodSetNameSet& names, solver::Gang& gang) {
  std::vector<solver::PodSet*> unit;
  if (gang.is_tree()) return unit;
  const solver::PodSet& first =
      *std::find_if(gang.pod_sets.begin(), gang.pod_sets.end(),
                    [&](const auto& each) { return names.contains(each.name); });
  for (solver::PodSet& each : gang.pod_sets) {
    if (&each == &first || (!first.unit.empty() && each.unit == first.unit)) {
      unit.push_back(&each);
    } else if (names.contains(each.name)) {
      return {};
    }
  }
  return unit;
}

/// Of two required levels the finer one holds both. Returns false if their order is not known.
bool tighten(std::optional<topology::Symbol>& required, topology::Symbol label,
             const topology::TopologySpec& own) {
  if (required.value_or(label) == label) {
    required = label;
    return true;
  }
  const std::optional<int> level = own.find_level(label.view()),
                           other = own.find_level(required.value_or(label).view());
  if (level && other && *other < *level) required = label;
  return level && other;
}

/// Changes a request that the gang has, and leaves a flat gang flat.
bool require_in_place(topology::Symbol label, const PodSetNameSet& names,
                      const topology::TopologySpec& own, const std::string& topology,
                      core::Workload& workload) {
  const std::vector<solver::PodSet*> unit = unit_of(names, workload.gang);
  if (unit.empty()) {
    std::optional<topology::Symbol>* required = levels_of(names, topology, workload).first;
    return required != nullptr && tighten(*required, label, own);
  }
  // A leaf can have a required and a preferred level, but a pod set cannot.
  if (unit.size() == 1 && unit[0]->topology.preferred) return false;
  for (solver::PodSet* pods : unit) {
    if (!tighten(pods->topology.required, label, own)) return false;
    pods->topology.unconstrained = false;
    if (std::exchange(pods->topology.preferred, {}))
      add_not_honoured(workload, "a preferred level of a pod set group with required pod affinity");
  }
  return true;
}

/// Returns why the pod sets cannot be kept in one domain of the label, or an empty text.
std::string require_level(const core::Inventory& inventory, const topology::TopologySpec& own,
                          topology::Symbol label, const PodSetNameSet& names,
                          core::Workload& workload) {
  if (!own.derived && !own.find_level(label.view())) {
    return own.name == core::kAddedTopology ? "is no level, because the flavor has no topologyName"
                                            : "is no level of topology " + own.name;
  }
  const std::string topology = name_in_groups(inventory, own);
  if (require_in_place(label, names, own, topology, workload)) return {};
  solver::GangGroup* group = group_without_level(names, workload);
  if (group == nullptr) return "cannot be combined with the gang's other topology requests";
  group->topology.required = label;
  for (solver::GangGroup& each : workload.gang.groups) {
    if (each.topology.topology.empty()) each.topology.topology = topology;
  }
  for (const solver::PodSet& pods : workload.gang.pod_sets) {
    if (!pods.filter.preferred.empty())
      add_not_honoured(workload, "preferred node affinity in a gang tree");
  }
  return {};
}

/// Leaves the pods that claim a channel in each replica, and gives them a group.
void group_replicas(const PodSetsByName& domains, core::Workload& workload) {
  constexpr int kMostNewGroups = 256;  // Each of them costs a pass over the tree.
  const auto lacks_claim = [&](const std::string& name) {
    return std::none_of(domains.begin(), domains.end(),
                        [&](const auto& each) { return each.second.contains(name); });
  };
  for (core::Replica& each : workload.replicas) std::erase_if(each.pod_sets, lacks_claim);
  std::erase_if(workload.replicas, [](const core::Replica& each) { return each.pod_sets.empty(); });
  if (workload.replicas.empty()) return;
  const core::GroupsByPodSets before(workload.gang);
  int new_groups = 0;
  for (const core::Replica& each : workload.replicas) {
    const auto found = before.find(each.pod_sets);
    if (each.slice > 0 || (found && found->group) || ++new_groups > kMostNewGroups) continue;
    group_of_pod_sets({each.pod_sets.begin(), each.pod_sets.end()}, workload);
  }
  const core::GroupsByPodSets after(workload.gang);
  for (const core::Replica& each : workload.replicas) {
    const auto found = after.find(each.pod_sets);
    if (!found || (each.slice == 0 && !found->group))
      add_not_honoured(workload, "one NVLink domain for each replica");
  }
}

}  // namespace

bool require_levels(const ReadContext& context, const PodSetsByName& labels,
                    core::Workload& workload) {
  if (labels.empty()) return true;
  const topology::TopologySpec* own = own_topology(context.inventory, workload);
  if (own == nullptr || !workload.invalid.empty()) return false;
  // No constraint can split a gang of one pod, and the pods of an admitted gang have their places.
  const bool can_be_split =
      !workload.status.quota_reserved && (workload.total_pods() > 1 || workload.is_made_of_pods());
  bool all = true;
  for (const auto* each : widest_first(labels)) {
    const std::string fault = require_level(context.inventory, *own, topology::Symbol(each->first),
                                            each->second, workload);
    all = all && fault.empty();
    if (fault.empty() || !can_be_split) continue;
    workload.invalid.push_back(
        {ErrorCode::kConflict, "spec.affinity.podAffinity: the topologyKey " + each->first + " " +
                                   fault + ", so the pods cannot be kept together"});
    return true;
  }
  return all;
}

void prefer_nvlink_domains(const core::Inventory& inventory, const PodSetsByName& domains,
                           core::Workload& workload) {
  if (domains.empty() || inventory.topologies.empty() || !workload.invalid.empty()) return;
  const topology::TopologySpec& own = *own_topology(inventory, workload);
  const std::optional<topology::Symbol> level = topology::nvlink_level(own);
  const std::vector<topology::Symbol> asked = own_levels(workload.gang);
  const auto is_wider = [&](topology::Symbol other) {
    const std::optional<int> known = other.empty() ? std::nullopt : own.find_level(other.view());
    if (!level) return known && other != topology::hostname_label();
    return known && known < own.find_level(level->view());
  };
  if (!std::all_of(asked.begin(), asked.end(), is_wider)) return;
  if (level && asked.empty()) group_replicas(domains, workload);
  for (const auto* each : widest_first(domains)) {
    std::optional<topology::Symbol>* preferred =
        level && asked.empty()
            ? levels_of(each->second, name_in_groups(inventory, own), workload).second
            : nullptr;
    if (preferred != nullptr) {
      *preferred = level;
      workload.compute_domain.append(workload.compute_domain.empty() ? "" : ", ")
          .append(each->first);
      continue;
    }
    const std::string why = !level          ? "topology " + own.name + " has no such level"
                            : asked.empty() ? "its pod sets need a topology request"
                                            : "the topology request of the gang is wider";
    add_not_honoured(workload, "one NVLink domain for ComputeDomain " + each->first +
                                   " if none has room (" + why + ")");
  }
}

bool prefer_finest_level(const ReadContext& context, const PodSetsByName& labels,
                         core::Workload& workload) {
  if (labels.empty()) return true;
  const bool is_single_pod = workload.origin.kind == "Pod" && workload.total_pods() == 1;
  if (is_single_pod || !workload.invalid.empty() || !own_levels(workload.gang).empty())
    return false;
  const topology::TopologySpec* own = own_topology(context.inventory, workload);
  // A level would close the other flavors, which a preference must not do.
  const bool has_levels = own != nullptr && is_only_topology(*own, context.inventory, workload);
  const auto depth = [&](const std::string& label) -> std::optional<int> {
    if (!has_levels) return std::nullopt;
    if (const std::optional<int> level = own->find_level(label)) return level;
    const bool can_be_added =
        own->derived && context.further_levels.contains(topology::Symbol(label));
    return can_be_added ? std::optional(-1) : std::nullopt;
  };
  const auto& [label, names] = *std::max_element(
      labels.begin(), labels.end(),
      [&](const auto& a, const auto& b) { return depth(a.first) < depth(b.first); });
  std::optional<topology::Symbol>* preferred =
      own != nullptr && depth(label)
          ? levels_of(names, name_in_groups(context.inventory, *own), workload).second
          : nullptr;
  if (preferred != nullptr) {
    *preferred = topology::Symbol(label);
    return true;
  }
  add_not_honoured(workload,
                   "preferred pod affinity by " + label +
                       (depth(label) ? " (its pod sets need a topology request)"
                                     : " (not every flavor of its queue has such a level)"));
  return false;
}

}  // namespace tessera::ingest
