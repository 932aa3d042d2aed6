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

std::vector<ingest::SliceObject> NodeDevices::slices_of(std::string_view node) const {
  std::vector<ingest::SliceObject> all;
  if (const auto found = slices_.find(node); found != slices_.end()) {
    for (const auto& [name, slice] : found->second) all.push_back(slice);
  }
  return all;
}

NodePtr NodeDevices::equip(topology::Symbol name, NodePtr bare, const config::Settings& settings) {
  const std::vector<ingest::SliceObject> slices = slices_of(name.view());
  if (!bare || slices.empty()) {
    if (!bare_.empty()) bare_.erase(name.str());
    return bare;
  }
  auto node = std::make_shared<topology::NodeRecord>(*bare);
  ingest::add_devices(slices, settings, *node);
  bare_[name.str()] = std::move(bare);
  return node;
}

}  // namespace tessera::live
