// SPDX-License-Identifier: Apache-2.0
// LiveInventory: an Inventory whose workloads, pods and nodes change while an engine points at it.
//
// Workloads never move. A changed workload gets a new position, out of a limited number, and the
// old one stays as it is. A pod that ends becomes empty, until a later pod takes its position. A
// node changes in its place, and a new one goes to the end, so that its position is its NodeId in
// the engine. One thread at a time.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "model/inventory.h"

namespace tessera::core {

/// What is new, has changed or has ended (no value).
struct InventoryChanges {
  std::map<std::string, std::optional<Workload>> workloads;                      // by key
  std::map<std::pair<std::string, std::string>, std::optional<PodRecord>> pods;  // namespace, name
  std::vector<topology::NodeRecord> nodes;
};

class LiveInventory {
 public:
  explicit LiveInventory(Inventory inventory);

  std::shared_ptr<const Inventory> inventory() const { return inventory_; }
  /// Positions by key.
  const std::unordered_map<std::string, std::size_t>& workloads() const { return workloads_; }
  std::optional<topology::NodeId> find_node(std::string_view name) const;
  /// The positions of the pods that the changes name, and of all pods of the workloads that the
  /// changes or their pods name.
  std::set<std::size_t> pods_near(const InventoryChanges& changes) const;
  /// Returns the changes that take these back. All that they name must exist.
  InventoryChanges undoing(const InventoryChanges& changes) const;

  bool has_room(const InventoryChanges& changes) const;
  /// Needs has_room().
  void apply(const InventoryChanges& changes);
  /// Sorts the nodes by name, as the planner does when it builds its state anew.
  void sort_nodes();

 private:
  void index_pod(std::size_t position);

  std::shared_ptr<Inventory> inventory_;
  std::map<std::string, topology::NodeId, std::less<>> joined_;  // These follow the sorted nodes.
  std::vector<std::size_t> empty_pods_;
  std::unordered_map<std::string, std::size_t> workloads_;
  std::map<PodName, std::size_t> pods_;
  std::unordered_map<std::string, std::set<std::size_t>> pods_of_;  // by workload
};

}  // namespace tessera::core
