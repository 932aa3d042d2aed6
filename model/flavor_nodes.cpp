// SPDX-License-Identifier: Apache-2.0
#include "model/flavor_nodes.h"

#include <set>
#include <vector>

#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::core {
namespace {

std::vector<std::string> values_of_label(Symbol key, std::span<const topology::NodeRecord> nodes) {
  std::set<std::string> values;
  for (const topology::NodeRecord& node : nodes) {
    if (const auto value = node.labels.find(key)) values.insert(value->str());
  }
  return {values.begin(), values.end()};
}

}  // namespace

bool is_provisioned(const Inventory& inventory, const std::string& flavor) {
  for (const AdmissionCheckRecord& check : inventory.checks) {
    if (check.controller != kProvisioningController) continue;
    for (const ClusterQueueRecord& queue : inventory.cluster_queues) {
      const auto own = queue.checks.find(check.name);
      if (own == queue.checks.end()) continue;
      const auto& flavors = own->second;
      if (flavors.empty() || std::count(flavors.begin(), flavors.end(), flavor) > 0) return true;
    }
  }
  return false;
}

std::string why_no_node_is_in(const FlavorRecord& flavor, const topology::TopologySpec* topology,
                              std::span<const topology::NodeRecord> nodes) {
  std::vector<const topology::NodeRecord*> left;
  left.reserve(nodes.size());
  for (const topology::NodeRecord& node : nodes) left.push_back(&node);
  std::vector<std::string> labels;
  for (const auto& label : flavor.node_labels) {
    labels.push_back(label.first.str() + "=" + label.second.str());
    std::erase_if(left, [&](auto* node) { return node->labels.find(label.first) != label.second; });
    if (!left.empty()) continue;
    const std::vector<std::string> values = values_of_label(label.first, nodes);
    if (std::binary_search(values.begin(), values.end(), label.second.str()))
      return "no node has all of the labels " + joined_with_and(labels) + " of flavor " +
             flavor.name;
    return "no node has the label " + labels.back() + " of flavor " + flavor.name +
           did_you_mean(label.second.view(), values);
  }
  for (std::size_t i = 0; topology != nullptr && i < topology->levels.size(); ++i) {
    std::erase_if(left, [&](auto* node) { return !topology->value(*node, i); });
    if (left.empty())
      return "no node of flavor " + flavor.name + " has the label " +
             topology->levels[i].label.str() + ", which is a level of topology " + topology->name;
  }
  return {};
}

}  // namespace tessera::core
