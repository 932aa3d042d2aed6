// SPDX-License-Identifier: Apache-2.0
// CountedPods: the bound pods that count by themselves, by node and by owner.
//
// Made once for all refusals of a run, since a refusal asks for the pods of a few nodes and the
// cluster may have a million. A pod that an assignment stands for is not here: its gang is. Its
// owner tells it of changes; the inventory and the books outlive it. Read by one thread.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/cache/cluster_usage.h"
#include "model/inventory.h"

namespace tessera::core {

/// "job/a"; "workload/a" of a Workload without an owner.
std::string display_name(const Workload& workload);

class CountedPods {
 public:
  /// `workloads`: positions by key, if the owner keeps them up to date. They outlive this.
  CountedPods(const Inventory& inventory, const ClusterUsage& books,
              const std::unordered_map<std::string, std::size_t>* workloads = nullptr);
  CountedPods(const CountedPods&) = delete;
  CountedPods& operator=(const CountedPods&) = delete;
  /// Call forget() before a pod or its workload changes, and note() when the books have followed.
  void note(std::size_t pod);
  void forget(std::size_t pod);

  /// Positions in Inventory::pods, ascending.
  std::span<const std::size_t> on(topology::NodeId node) const;
  std::span<const std::size_t> of(const std::string& namespace_name, const std::string& name) const;
  /// The owner of a pod, "pod/x" without one; and its workload's position, if that is in the input.
  std::string name_of(std::size_t pod) const;
  std::optional<std::size_t> workload_of(std::size_t pod) const;

 private:
  /// The lists that have the pod, if it counts.
  std::vector<std::vector<std::size_t>*> lists_of(std::size_t pod);

  const Inventory* inventory_;
  const ClusterUsage* books_;
  std::unordered_map<std::string, std::size_t> own_workloads_;  // empty if no pod names one
  const std::unordered_map<std::string, std::size_t>* workloads_;
  std::unordered_map<std::uint32_t, std::vector<std::size_t>> by_node_;
  std::map<std::pair<std::string, std::string>, std::vector<std::size_t>> by_owner_;
};

}  // namespace tessera::core
