// SPDX-License-Identifier: Apache-2.0
#include "actors/feasibility/counted_pods.h"

#include <algorithm>

namespace tessera::core {
namespace {

template <class Map, class Key>
std::span<const std::size_t> list_of(const Map& map, const Key& key) {
  const auto at = map.find(key);
  return at == map.end() ? std::span<const std::size_t>() : at->second;
}

}  // namespace

std::string display_name(const Workload& workload) {
  return workload.origin.kind.empty() ? "workload/" + workload.name : workload.origin.display();
}

CountedPods::CountedPods(const Inventory& inventory, const ClusterUsage& books,
                         const std::unordered_map<std::string, std::size_t>* workloads)
    : inventory_(&inventory),
      books_(&books),
      workloads_(workloads != nullptr ? workloads : &own_workloads_) {
  const PodList& pods = inventory.pods;
  const bool named = workloads == nullptr &&
                     std::any_of(pods.begin(), pods.end(),
                                 [](const PodRecord& pod) { return !pod.workload.empty(); });
  for (std::size_t i = 0; named && i < inventory.workloads.size(); ++i) {
    own_workloads_.emplace(inventory.workloads[i].key(), i);
  }
  for (std::size_t i = 0; i < pods.size(); ++i) note(i);
}

std::vector<std::vector<std::size_t>*> CountedPods::lists_of(std::size_t pod) {
  const PodRecord& record = inventory_->pods[pod];
  if (!books_->counts(record)) return {};
  std::vector lists = {&by_owner_[{record.namespace_name, name_of(pod)}]};
  if (const auto node = books_->cluster().find_node(record.node.view()))
    lists.push_back(&by_node_[topology::index(*node)]);
  return lists;
}

void CountedPods::note(std::size_t pod) {
  for (std::vector<std::size_t>* list : lists_of(pod))
    list->insert(std::lower_bound(list->begin(), list->end(), pod), pod);
}

void CountedPods::forget(std::size_t pod) {
  for (std::vector<std::size_t>* list : lists_of(pod)) std::erase(*list, pod);
}

std::span<const std::size_t> CountedPods::on(topology::NodeId node) const {
  return list_of(by_node_, topology::index(node));
}

std::span<const std::size_t> CountedPods::of(const std::string& namespace_name,
                                             const std::string& name) const {
  return list_of(by_owner_, std::pair(namespace_name, name));
}

std::string CountedPods::name_of(std::size_t pod) const {
  if (const auto workload = workload_of(pod)) return display_name(inventory_->workloads[*workload]);
  const PodRecord& record = inventory_->pods[pod];
  return record.owner.empty() ? "pod/" + record.name : record.owner.str();
}

std::optional<std::size_t> CountedPods::workload_of(std::size_t pod) const {
  const auto at = workloads_->find(inventory_->pods[pod].workload);
  return at == workloads_->end() ? std::nullopt : std::optional(at->second);
}

}  // namespace tessera::core
