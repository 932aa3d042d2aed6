// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/sharing.h"

#include <map>
#include <set>

namespace tessera::core {
namespace {

bool has_competing_local_queues(const Inventory& inventory) {
  std::map<std::string_view, int> members;
  for (const LocalQueueRecord& each : inventory.local_queues) ++members[each.cluster_queue];
  return std::any_of(
      inventory.cluster_queues.begin(), inventory.cluster_queues.end(),
      [&](const auto& queue) { return queue.shares_by_use && members[queue.name] > 1; });
}

bool has_sibling_queues(const Inventory& inventory) {
  std::set<std::string_view> cohorts;
  for (const ClusterQueueRecord& each : inventory.cluster_queues) {
    if (!each.cohort.empty() && !cohorts.insert(each.cohort).second) return true;
  }
  const bool has_nested_cohorts =
      std::any_of(inventory.cohorts.begin(), inventory.cohorts.end(),
                  [](const CohortRecord& each) { return !each.parent.empty(); });
  return (has_nested_cohorts && cohorts.size() > 1) || inventory.kai_queues.size() > 1;
}

/// Says why the block admissionFairSharing orders no queues, or returns an empty text.
std::string idle_block_warning(const Inventory& inventory, const config::FairUse& settings,
                               const config::Profile& profile) {
  if (inventory.cluster_queues.empty() && inventory.kai_queues.empty()) return {};
  if (settings.across_queues && profile.rounds == config::Rounds::kKueue)
    return "admissionFairSharing.acrossQueues has no effect, because the profile " + profile.name +
           " has rounds: Kueue";
  if (has_competing_local_queues(inventory) ||
      (settings.across_queues && has_sibling_queues(inventory)))
    return {};
  return "admissionFairSharing has no effect, because no queues compete: give a ClusterQueue "
         "with several LocalQueues an admissionScope, or use acrossQueues: true with several "
         "queues in a cohort";
}

}  // namespace

std::string sharing_warning(const ClusterQueueRecord& queue,
                            const std::optional<config::FairUse>& settings) {
  if (!settings)
    return queue.shares_by_use ? "its spec.admissionScope has no effect without "
                                 "admissionFairSharing in Tessera's configuration"
                               : "";
  const bool competes = queue.shares_by_use || (settings->across_queues && !queue.cohort.empty());
  if (!competes) return {};
  for (const ResourceGroup& group : queue.groups) {
    for (const Symbol resource : group.covered) {
      const auto weight = settings->resource_weights.find(resource.str());
      if (weight != settings->resource_weights.end() && weight->second > 0) return {};
    }
  }
  return "it covers no resource of admissionFairSharing.resourceWeights, so its use stays 0";
}

std::vector<std::string> sharing_warnings(const Inventory& inventory,
                                          const std::optional<config::FairUse>& settings,
                                          const config::Profile& profile) {
  std::vector<std::string> all;
  if (settings) all = {idle_block_warning(inventory, *settings, profile), settings->caveat()};
  std::erase(all, "");
  for (const ClusterQueueRecord& each : inventory.cluster_queues) {
    if (const std::string text = sharing_warning(each, settings); !text.empty())
      all.push_back("ClusterQueue " + each.name + ": " + text);
  }
  return all;
}

}  // namespace tessera::core
