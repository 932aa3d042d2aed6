// SPDX-License-Identifier: Apache-2.0
#include "actors/flavors/without_requests.h"

#include "model/delegation.h"
#include "solver/gang/needed_levels.h"

namespace tessera::core {
namespace {

std::optional<FlavorId> any_node_flavor(const FlavorProblem& problem, std::size_t i) {
  if (problem.workload->gang.pod_sets[i].topology.explicit_request()) return std::nullopt;
  for (const PlanGroup& group : problem.queue->groups) {
    for (const FlavorId flavor : group.flavors) {
      if (problem.flavors[index(flavor)].record.topology == kAddedTopology)
        return find_flavor(problem.flavors, kAnyNodeFlavor);
    }
  }
  return std::nullopt;
}

}  // namespace

bool may_take_any_flavor(const FlavorProblem& problem, const FlavorChoice& choice, std::size_t i) {
  return choice.pod_sets[i].by_resource.empty() && problem.counts[i] > 0 &&
         (problem.flavor_without_requests || any_node_flavor(problem, i));
}

void take_any_flavor(const FlavorProblem& problem, const PassedOver& passed_over, std::size_t i,
                     FlavorChoice& choice) {
  const solver::Gang& gang = problem.workload->gang;
  std::vector<FlavorId> candidates;
  if (const auto any = any_node_flavor(problem, i)) candidates.push_back(*any);
  for (const PodSetFlavors& other : choice.pod_sets) {
    for (const auto& [resource, flavor] : other.by_resource) candidates.push_back(flavor);
  }
  for (const PlanGroup& group : problem.queue->groups)
    candidates.insert(candidates.end(), group.flavors.begin(), group.flavors.end());
  std::vector<std::size_t> unit;
  for (std::size_t other = 0; other < gang.pod_sets.size(); ++other) {
    if (first_of_unit(gang, other) == first_of_unit(gang, i)) unit.push_back(other);
  }
  for (const FlavorId id : candidates) {
    const Flavor& flavor = problem.flavors[index(id)];
    if (!flavor.topology || gives_only_quota(flavor.record, problem.queue->topology_only)) continue;
    if (passed_over.contains({unit.front(), id}) || unit_mismatch(problem, unit, id, {})) continue;
    PodSetFlavors& own = choice.pod_sets[i];
    own.topology = id;
    own.open = std::all_of(unit.begin(), unit.end(), [&](std::size_t each) {
      return solver::uses_open_tree(*flavor.topology, gang.pod_sets[each]);
    });
    if (!flavor.is_any_node()) own.by_resource.emplace(topology::pods_resource(), id);
    return;
  }
}

}  // namespace tessera::core
