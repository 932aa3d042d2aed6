// SPDX-License-Identifier: Apache-2.0
#include "ingest/load/what_if.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "ingest/annotations/group_annotations.h"
#include "topology/text/nearest.h"

namespace tessera::ingest {
namespace {

using topology::Symbol;

void override_levels(const WhatIf& what_if, solver::TopologyRequest& request) {
  if (what_if.required || what_if.preferred) {
    request.unconstrained.reset();
    request.required.reset();
    request.preferred.reset();
    if (what_if.required) request.required = Symbol(*what_if.required);
    if (what_if.preferred) request.preferred = Symbol(*what_if.preferred);
  }
}

/// In place of what the whole gang tree asks for. Its groups keep their levels.
void override_levels(const WhatIf& what_if, solver::GangGroup& root) {
  if (!what_if.required && !what_if.preferred) return;
  root.topology.required.reset();
  root.topology.preferred.reset();
  if (what_if.required) root.topology.required = Symbol(*what_if.required);
  if (what_if.preferred) root.topology.preferred = Symbol(*what_if.preferred);
}

/// The label of a level by any of its names, in the first topology that knows it.
std::optional<std::string> label_of(const std::string& level, const core::Inventory& inventory) {
  for (const topology::TopologySpec& topology : inventory.topologies) {
    if (const auto found = topology.find_level(level)) {
      return topology.levels[static_cast<std::size_t>(*found)].label.str();
    }
  }
  return std::nullopt;
}

Error unknown_level(const std::string& level, const core::Inventory& inventory) {
  std::string topologies;
  std::vector<std::string> names;
  for (const topology::TopologySpec& topology : inventory.topologies) {
    std::string levels;
    for (const topology::TopologyLevel& one : topology.levels) {
      names.push_back(one.alias.empty() ? one.label.str() : one.alias);
      levels += (levels.empty() ? "" : ", ") + names.back();
    }
    topologies += (topologies.empty() ? "" : ", ") + topology.name + " (levels: " + levels + ")";
  }
  return {ErrorCode::kUsage,
          "level \"" + level + "\" is not in topology " + topologies + did_you_mean(level, names)};
}

void override_replicas(std::int64_t replicas, solver::PodSet& pod_set) {
  std::int64_t pods_each = 1;
  if (pod_set.index && pod_set.index->sub_count > 0) {
    pods_each = std::max<std::int64_t>(1, pod_set.count / pod_set.index->sub_count);
    pod_set.index->sub_count = replicas;
  }
  pod_set.count = topology::saturating_mul(replicas, pods_each);
  // The names are by rank. None is known for a pod that is added.
  const auto count = static_cast<std::size_t>(pod_set.count);
  pod_set.pods.resize(count <= pod_set.pods.size() ? count : 0);
  if (pod_set.min_count) pod_set.min_count = std::min(*pod_set.min_count, pod_set.count);
}

/// The minima follow: a group that needed all its pods still does.
void override_replicas_in_tree(std::int64_t replicas, std::uint32_t pod_set,
                               core::Workload& workload) {
  solver::Gang& gang = workload.gang;
  solver::PodSet& pods = gang.pod_sets[pod_set];
  const std::int64_t before = pods.count;
  std::int64_t others = 0;
  bool plain = true;
  for (const solver::GangGroup& group : gang.groups)
    plain = plain && group.parent == 0 && group.running.empty();
  for (const solver::PodSet& other : gang.pod_sets) {
    if (&other == &pods) continue;
    others += other.count;
    plain = plain && other.count <= 1;
  }
  if (!plain) {
    workload.invalid.push_back({ErrorCode::kInvalidInput,
                                "--replicas cannot resize segments, several groups or pods that "
                                "run: change the count in the manifest",
                                workload.where});
    return;
  }
  override_replicas(replicas, pods);
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
    solver::GangGroup& group = gang.groups[g];
    if (g > 0 && (pod_set < group.pods_begin || pod_set >= group.pods_end)) continue;
    std::int64_t rest = -pods.count;
    for (std::uint32_t p = group.pods_begin; p < group.pods_end; ++p)
      rest += gang.pod_sets[p].count;
    if (g == 0) rest = others;
    if (group.min_pods >= rest + std::min(before, pods.count)) group.min_pods = rest + pods.count;
    if (const auto fault = group_fault(gang, g))
      workload.invalid.push_back(
          {ErrorCode::kInvalidInput, "--replicas: " + fault->second, workload.where});
  }
}

void override_slices(const std::pair<std::string, std::int64_t>& slice, std::uint32_t pod_set,
                     core::Workload& workload) {
  solver::Gang& gang = workload.gang;
  solver::TopologyRequest& request = gang.pod_sets[pod_set].topology;
  std::optional<Symbol> balance;
  request.layers.clear();
  if (slice.second == WhatIf::kBalanced) {
    balance = Symbol(slice.first);
  } else {
    request.layers.push_back({Symbol(slice.first), slice.second});
  }
  if (!gang.is_tree()) request.balance = balance;
  for (std::uint32_t g = 0; g < gang.groups.size(); ++g) {
    if (pod_set < gang.groups[g].pods_begin || pod_set >= gang.groups[g].pods_end) continue;
    gang.groups[g].balance = balance;
    gang.groups[g].max_domains = {};
    if (const auto fault = group_fault(gang, g))
      workload.invalid.push_back(
          {ErrorCode::kInvalidInput, "--slice: " + fault->second, workload.where});
  }
}

}  // namespace

Result<std::pair<std::string, std::int64_t>> parse_slice(const std::string& text) {
  const std::size_t colon = text.rfind(':');
  std::int64_t size = 0;
  if (colon != std::string::npos && colon > 0) {
    if (text.substr(colon + 1) == "auto")
      return std::pair{text.substr(0, colon), WhatIf::kBalanced};
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data() + colon + 1, end, size);
    if (error == std::errc() && stop == end && size > 0)
      return std::pair{text.substr(0, colon), size};
  }
  return fail(ErrorCode::kUsage,
              "--slice \"" + text + "\" is not LEVEL:PODS (for example rack:16)");
}

Result<WhatIf> resolve_levels(WhatIf what_if, const core::Inventory& inventory) {
  std::vector<std::string*> named;
  if (what_if.required) named.push_back(&*what_if.required);
  if (what_if.preferred) named.push_back(&*what_if.preferred);
  if (what_if.slice) named.push_back(&what_if.slice->first);
  for (std::string* level : named) {
    if (inventory.topologies.empty()) break;
    const std::optional<std::string> label = label_of(*level, inventory);
    if (!label) return fail(unknown_level(*level, inventory));
    *level = *label;
  }
  return what_if;
}

void apply(const WhatIf& what_if, core::Workload& workload) {
  std::vector<solver::PodSet>& pod_sets = workload.gang.pod_sets;
  const bool is_tree = workload.gang.is_tree();
  // A request of the user goes before the levels that a ComputeDomain gave.
  if (!workload.compute_domain.empty() &&
      (what_if.required || what_if.preferred || what_if.slice)) {
    workload.compute_domain.clear();
    for (solver::PodSet& pod_set : pod_sets) pod_set.topology.preferred.reset();
    for (solver::GangGroup& group : workload.gang.groups) group.topology.preferred.reset();
  }
  if (is_tree) override_levels(what_if, workload.gang.groups[0]);
  const bool some = std::any_of(pod_sets.begin(), pod_sets.end(), [](const solver::PodSet& p) {
    return p.topology.explicit_request();
  });
  for (solver::PodSet& pod_set : pod_sets) {
    if (is_tree || (some && !pod_set.topology.explicit_request())) continue;
    override_levels(what_if, pod_set.topology);
  }
  const auto largest = std::max_element(
      pod_sets.begin(), pod_sets.end(),
      [](const solver::PodSet& a, const solver::PodSet& b) { return a.count < b.count; });
  if (largest == pod_sets.end()) return;
  const auto chosen = static_cast<std::uint32_t>(largest - pod_sets.begin());
  if (what_if.replicas && is_tree) override_replicas_in_tree(*what_if.replicas, chosen, workload);
  if (what_if.replicas && !is_tree) override_replicas(*what_if.replicas, *largest);
  if (what_if.slice) override_slices(*what_if.slice, chosen, workload);
}

}  // namespace tessera::ingest
