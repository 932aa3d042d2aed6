// SPDX-License-Identifier: Apache-2.0
#include "actors/explain/planner_view.h"

#include <algorithm>
#include <optional>

namespace tessera::core {

const ClusterQueueRecord* PlannerView::cluster_queue(const std::string& name) const {
  const std::vector<ClusterQueueRecord>& all = inventory_->cluster_queues;
  const auto found = std::partition_point(all.begin(), all.end(),
                                          [&](const auto& each) { return each.name < name; });
  return found != all.end() && found->name == name ? &*found : nullptr;
}

const solver::FlavorView* PlannerView::view(const std::string& flavor, bool open) const {
  const std::optional<FlavorId> id = find_flavor(planner_->definitions().flavors, flavor);
  return id ? books().cluster().view(*id, open) : nullptr;
}

std::vector<std::string> PlannerView::topology_flavors() const {
  std::vector<std::string> names;
  for (const Flavor& flavor : planner_->definitions().flavors) {
    if (flavor.topology && !flavor.is_any_node()) names.push_back(flavor.record.name);
  }
  return names;
}

std::vector<Holding> PlannerView::holdings() const {
  std::vector<Holding> holdings;
  std::vector<std::pair<std::size_t, const Held*>> by_position;
  by_position.reserve(books().held().size());
  for (const auto& [gang, held] : books().held())
    by_position.emplace_back(positions_->at(gang), &held);
  std::sort(by_position.begin(), by_position.end());
  for (const auto& [position, held] : by_position) {
    for (const Held::Pods& part : held->pods) {
      holdings.push_back({position, held->pod_set_of(part), part.cell, part.pods});
    }
  }
  return holdings;
}

}  // namespace tessera::core
