// SPDX-License-Identifier: Apache-2.0
#include "actors/engine/live_inventory.h"

#include <algorithm>

namespace tessera::core {

LiveInventory::LiveInventory(Inventory inventory)
    : inventory_(std::make_shared<Inventory>(std::move(inventory))) {
  constexpr std::size_t kLeastRoom = 4096;
  inventory_->workloads.reserve(2 * inventory_->workloads.size() + kLeastRoom);

  for (std::size_t i = 0; i < inventory_->workloads.size(); ++i)
    workloads_[inventory_->workloads[i].key()] = i;
  for (std::size_t i = 0; i < inventory_->pods.size(); ++i) index_pod(i);
}

void LiveInventory::index_pod(std::size_t position) {
  const PodRecord& pod = inventory_->pods[position];
  pods_.insert_or_assign(pods_.end(), pod.key(), position);
  if (!pod.workload.empty()) pods_of_[pod.workload].insert(position);
}

std::optional<topology::NodeId> LiveInventory::find_node(std::string_view name) const {
  if (const auto joined = joined_.find(name); joined != joined_.end()) return joined->second;
  const auto first = inventory_->nodes.begin(), end = inventory_->nodes.end() - std::ssize(joined_);
  const auto at =
      std::partition_point(first, end, [&](const auto& each) { return each.name.view() < name; });
  if (at == end || at->name.view() != name) return std::nullopt;
  return topology::NodeId{static_cast<std::uint32_t>(at - first)};
}

void LiveInventory::sort_nodes() {
  if (std::exchange(joined_, {}).empty()) return;
  std::sort(inventory_->nodes.begin(), inventory_->nodes.end(),
            [](const auto& a, const auto& b) { return a.name.view() < b.name.view(); });
}

std::set<std::size_t> LiveInventory::pods_near(const InventoryChanges& changes) const {
  std::set<std::size_t> near;
  std::set<std::string> keys;
  for (const auto& [key, workload] : changes.workloads) keys.insert(key);
  for (const auto& [key, pod] : changes.pods) {
    if (pod) keys.insert(pod->workload);
    const auto known = pods_.find(key);
    if (known == pods_.end()) continue;
    near.insert(known->second);
    keys.insert(inventory_->pods[known->second].workload);
  }
  for (const std::string& key : keys) {
    if (const auto own = pods_of_.find(key); own != pods_of_.end())
      near.insert(own->second.begin(), own->second.end());
  }
  return near;
}

bool LiveInventory::has_room(const InventoryChanges& changes) const {
  return inventory_->workloads.size() + changes.workloads.size() <=
         inventory_->workloads.capacity();
}

void LiveInventory::apply(const InventoryChanges& changes) {
  std::vector<topology::NodeRecord>& nodes = inventory_->nodes;
  for (const topology::NodeRecord& node : changes.nodes) {
    if (const std::optional<topology::NodeId> known = find_node(node.name.view())) {
      nodes[index(*known)] = node;
    } else {
      joined_.emplace(node.name.str(), topology::NodeId{static_cast<std::uint32_t>(nodes.size())});
      nodes.push_back(node);
    }
  }
  for (const auto& [key, workload] : changes.workloads) {
    workloads_.erase(key);
    if (!workload) continue;
    workloads_[key] = inventory_->workloads.size();
    inventory_->workloads.push_back(*workload);
  }
  for (const auto& [key, pod] : changes.pods) {
    if (const auto old = pods_.extract(key)) {
      const PodRecord ended = std::exchange(inventory_->pods.edit(old.mapped()), {});
      if (!ended.workload.empty()) pods_of_[ended.workload].erase(old.mapped());
      empty_pods_.push_back(old.mapped());
    }
    if (!pod) continue;
    if (empty_pods_.empty()) {
      empty_pods_.push_back(inventory_->pods.size());
      inventory_->pods.push_back({});
    }
    inventory_->pods.edit(empty_pods_.back()) = *pod;
    index_pod(empty_pods_.back());
    empty_pods_.pop_back();
  }
}

InventoryChanges LiveInventory::undoing(const InventoryChanges& changes) const {
  InventoryChanges undo;
  for (const auto& each : changes.workloads)
    undo.workloads[each.first] = inventory_->workloads[workloads_.at(each.first)];
  for (const auto& each : changes.pods)
    undo.pods[each.first] = inventory_->pods[pods_.at(each.first)];
  for (const topology::NodeRecord& node : changes.nodes)
    undo.nodes.push_back(inventory_->nodes[index(find_node(node.name.view()).value())]);
  return undo;
}

}  // namespace tessera::core
