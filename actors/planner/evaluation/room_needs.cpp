// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/room_needs.h"

#include <set>

#include "actors/flavors/flavor_problem.h"
#include "model/slots.h"
#include "solver/lowering/tree_members.h"

namespace tessera::core {

std::vector<std::int64_t> least_counts(const solver::Gang& gang) {
  if (gang.is_tree()) return solver::forced_counts(gang);
  std::vector<std::int64_t> counts;
  counts.reserve(gang.pod_sets.size());
  for (const solver::PodSet& each : gang.pod_sets)
    counts.push_back(std::min(each.min_count.value_or(INT64_MAX), each.count));
  return counts;
}

std::vector<RoomNeed> room_needs(const Workload& workload, const PlanQueue& queue,
                                 const PlanContext& context) {
  const solver::Gang& gang = workload.gang;
  if (gang.pod_sets.empty() || !queue.provisioning.empty()) return {};
  const std::vector<std::int64_t> counts = least_counts(gang);
  const auto size_of = [&](std::size_t p) {
    const std::int64_t gpus = gang.pod_sets[p].request.get(topology::gpu_resource());
    return std::pair(topology::saturating_mul(gpus, counts[p]), counts[p]);
  };
  std::size_t largest = 0;
  for (std::size_t p = 1; p < counts.size(); ++p) {
    if (size_of(p) > size_of(largest)) largest = p;
  }
  if (!topology_wanted(queue, gang, largest)) return {};
  // A pod set that needs no quota may use nodes outside the flavors of its queue.
  if (!exceeds(quota_request(workload, queue, largest, 1), {})) return {};
  std::set<FlavorId> flavors;
  for (const PlanGroup& group : queue.groups)
    flavors.insert(group.flavors.begin(), group.flavors.end());
  const ClusterUsage& usage = context.worlds->current();
  std::vector<RoomNeed> needs;
  for (const FlavorId flavor : flavors) {
    const solver::FlavorView* view = usage.cluster().view(flavor, true);
    auto need = view == nullptr
                    ? std::nullopt
                    : room_need(gang, largest, counts[largest], *view, usage.capacity());
    if (!need) return {};
    needs.push_back(*std::move(need));
  }
  return needs;
}

}  // namespace tessera::core
