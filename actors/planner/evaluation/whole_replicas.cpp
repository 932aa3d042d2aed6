// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/whole_replicas.h"

#include <algorithm>

#include "actors/planner/evaluation/allowed_domains.h"
#include "model/groups_by_pod_sets.h"

namespace tessera::core {
namespace {

/// Returns the level that the ComputeDomain has given to the gang.
std::optional<Symbol> preferred_level(const solver::Gang& gang) {
  for (const solver::GangGroup& each : gang.groups) {
    if (each.topology.preferred) return each.topology.preferred;
  }
  for (const solver::PodSet& each : gang.pod_sets) {
    if (each.topology.preferred) return each.topology.preferred;
  }
  return std::nullopt;
}

/// Each pod that claims a channel needs a node of its own. Broken nodes count too.
bool fits_one_domain(const PlanContext& context, const PlanQueue& queue,
                     const solver::PodSet& sample, std::int64_t pods, Symbol level) {
  const auto is_selected = [&](topology::NodeId node) {
    return is_selected_node(context, queue, sample.filter, node);
  };
  const auto& domains = *context.worlds->label_domains().of(level, context.worlds->nodes());
  return std::any_of(domains.begin(), domains.end(), [&](const auto& each) {
    return std::ssize(each.second) >= pods &&
           std::count_if(each.second.begin(), each.second.end(), is_selected) >= pods;
  });
}

/// Returns true if some run of `size` ranks lies in several domains.
bool is_split(std::span<const solver::PodSet> pod_sets, std::int64_t size, const Admission& held,
              Symbol level, const NodeOfHost& node_of) {
  bool found = false;
  std::int64_t rank = 0;
  Symbol last;
  for (const solver::PodSet& each : pod_sets) {
    for_each_domain(each, held, level, node_of, [&](Symbol domain, std::int64_t pods) {
      found = found || (rank % size != 0 && domain != last);
      last = domain;
      rank += pods;
    });
  }
  return found;
}

}  // namespace

std::unique_ptr<Workload> with_whole_replicas(const PlanContext& context, const Workload& workload,
                                              const PlanQueue& queue, const Admission* held) {
  const std::optional<Symbol> level = preferred_level(workload.gang);
  if (workload.replicas.empty() || !level) return nullptr;
  auto whole = std::make_unique<Workload>(workload);
  solver::Gang& gang = whole->gang;
  const GroupsByPodSets index(gang);
  for (const Replica& replica : workload.replicas) {
    const std::optional<GroupsByPodSets::Found> found = index.find(replica.pod_sets);
    if (!found || (replica.slice == 0 && !found->group)) continue;
    const std::span own = std::span(gang.pod_sets).subspan(found->first, replica.pod_sets.size());
    std::int64_t pods = 0;
    for (const solver::PodSet& each : own) pods += each.count;
    const std::int64_t size = replica.slice == 0 ? pods : replica.slice;
    if (size < 2 || pods % size != 0 || !fits_one_domain(context, queue, own.back(), size, *level))
      continue;
    if (held != nullptr && is_split(own, size, *held, *level, context.worlds->by_host())) continue;
    if (replica.slice > 0) {
      own[0].topology.layers = {{*level, size}};
    } else if (found->group) {
      solver::GroupTopology& asked = gang.groups[*found->group].topology;
      asked.required = level;
      asked.preferred.reset();
    }
  }
  return whole;
}

}  // namespace tessera::core
