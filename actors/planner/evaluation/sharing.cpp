// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/sharing.h"

namespace tessera::core {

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
                                          const std::optional<config::FairUse>& settings) {
  std::vector<std::string> all;
  for (const ClusterQueueRecord& each : inventory.cluster_queues) {
    if (const std::string text = sharing_warning(each, settings); !text.empty())
      all.push_back("ClusterQueue " + each.name + ": " + text);
  }
  return all;
}

}  // namespace tessera::core
