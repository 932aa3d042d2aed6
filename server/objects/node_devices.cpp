// SPDX-License-Identifier: Apache-2.0
#include "server/objects/node_devices.h"

#include "ingest/link/claims.h"

namespace tessera::live {

std::vector<topology::Symbol> NodeDevices::set(const std::string& name,
                                               std::optional<ingest::SliceObject> slice) {
  std::vector<topology::Symbol> nodes;
  if (const auto old = node_of_.extract(name)) {
    nodes.emplace_back(old.mapped());
    const auto of_node = slices_.find(old.mapped());
    of_node->second.erase(name);
    if (of_node->second.empty()) slices_.erase(of_node);
  }
  if (!slice) return nodes;
  const std::string& node = node_of_[name] = slice->node;
  nodes.emplace_back(node);
  slices_[node][name] = *std::move(slice);
  return nodes;
}

NodePtr NodeDevices::equip(topology::Symbol name, NodePtr bare, const config::Settings& settings) {
  const auto of_node = slices_.find(name.view());
  if (!bare || of_node == slices_.end()) {
    if (!bare_.empty()) bare_.erase(name.str());
    return bare;
  }
  std::vector<ingest::SliceObject> slices;
  for (const auto& [slice_name, slice] : of_node->second) slices.push_back(slice);
  auto node = std::make_shared<topology::NodeRecord>(*bare);
  ingest::add_devices(slices, settings, *node);
  bare_[name.str()] = std::move(bare);
  return node;
}

}  // namespace tessera::live
