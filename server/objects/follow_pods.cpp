// SPDX-License-Identifier: Apache-2.0
#include "server/objects/follow_pods.h"

#include <algorithm>
#include <span>
#include <unordered_map>
#include <utility>

#include "ingest/workloads/workload_admission.h"

namespace tessera::live {
namespace {

using topology::Symbol;

/// Puts the `hosts` that `ranks` lacks in the place of ranks without a pod. False: none moves.
bool reseat(std::vector<Symbol> hosts, std::vector<Symbol>& ranks) {
  std::unordered_map<Symbol, std::int64_t> running;
  for (const Symbol host : hosts) ++running[host];
  std::vector<Symbol*> free;
  for (Symbol& host : ranks) {
    if (running[host]-- <= 0) free.push_back(&host);
  }
  std::erase_if(hosts, [&](Symbol host) { return running[host]-- <= 0; });
  for (std::size_t i = 0; i < std::min(free.size(), hosts.size()); ++i) *free[i] = hosts[i];
  return !free.empty() && !hosts.empty();
}

/// Gives the assignment as many of `ranks` as it had, and returns the rest.
std::span<const Symbol> assign_hosts(std::span<const Symbol> ranks,
                                     core::PodSetAssignment& assignment) {
  std::size_t left = 0;
  for (const auto domain : std::exchange(assignment.domains, {}))
    left += static_cast<std::size_t>(domain.pods);
  assignment.levels = {topology::hostname_label()};
  for (std::size_t same = 0; left > 0; left -= same, ranks = ranks.subspan(same)) {
    for (same = 1; same < left && ranks[same] == ranks[0];) ++same;
    assignment.domains.add(ranks.first(1), static_cast<std::int64_t>(same));
  }
  return ranks;
}

}  // namespace

std::shared_ptr<const core::Admission> admission_at_pods(const core::WorkloadState& gang,
                                                         std::vector<const core::PodRecord*> pods,
                                                         const Nodes& nodes) {
  // Pods that ran before their gang was placed have no place in its admission.
  const auto& groups = gang.workload->gang.groups;
  if (std::any_of(groups.begin(), groups.end(),
                  [](const auto& group) { return !group.running.empty(); }))
    return nullptr;
  std::sort(pods.begin(), pods.end(), [](auto a, auto b) { return a->name < b->name; });
  std::shared_ptr<core::Admission> moved;
  // Pod sets of equal pods may have each other's pods, so they are looked at as one.
  std::vector<std::pair<topology::Amounts, std::vector<std::size_t>>> sizes;
  for (std::size_t i = 0; i < gang.admission->pod_sets.size(); ++i) {
    const core::PodSetAssignment& each = gang.admission->pod_sets[i];
    const solver::PodSet* asked = ingest::find_pod_set(*gang.workload, each.name);
    if (asked == nullptr || !each.names_hosts()) continue;
    auto size = std::find_if(sizes.begin(), sizes.end(),
                             [&](const auto& known) { return known.first == asked->request; });
    if (size == sizes.end()) size = sizes.insert(size, {asked->request, {}});
    size->second.push_back(i);
  }
  for (const auto& [request, pod_sets] : sizes) {
    std::vector<Symbol> hosts, ranks;
    for (const core::PodRecord* pod : pods) {
      const auto node = nodes.find(Symbol::find(pod->node.view()));
      if (node != nodes.end() && node->second->usable() && !pod->terminating &&
          pod->request == request)
        hosts.push_back(
            node->second->labels.find(topology::hostname_label()).value_or(node->first));
    }
    for (const std::size_t i : pod_sets) {
      for (const auto domain : gang.admission->pod_sets[i].domains)
        ranks.insert(ranks.end(), static_cast<std::size_t>(domain.pods), domain.values.back());
    }
    if (!reseat(hosts, ranks)) continue;
    if (!moved) moved = std::make_shared<core::Admission>(*gang.admission);
    std::span<const Symbol> rest = ranks;
    for (const std::size_t i : pod_sets) rest = assign_hosts(rest, moved->pod_sets[i]);
  }
  return moved;
}

}  // namespace tessera::live
