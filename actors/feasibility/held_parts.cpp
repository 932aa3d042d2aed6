// SPDX-License-Identifier: Apache-2.0
#include "actors/feasibility/held_parts.h"

namespace tessera::core {

HeldParts::HeldParts(const ClusterUsage& books) : books_(&books) {
  for (const auto& [gang, held] : books.held()) note(gang);
}

void HeldParts::note(GangId gang) {
  const Held& held = books_->held().at(gang);
  for (const Held::Pods& pods : held.pods) {
    const auto position = static_cast<std::uint32_t>(parts_.size());
    parts_.push_back({gang, &held, &pods});
    for (const topology::NodeId node : books_->capacity().cells().nodes(pods.cell)) {
      by_node_[topology::index(node)].push_back(position);
    }
  }
}

void HeldParts::forget(GangId gang) {
  for (const Held::Pods& pods : books_->held().at(gang).pods) {
    for (const topology::NodeId node : books_->capacity().cells().nodes(pods.cell)) {
      std::erase_if(by_node_[topology::index(node)],
                    [&](std::uint32_t part) { return parts_[part].gang == gang; });
    }
  }
}

std::span<const std::uint32_t> HeldParts::on(topology::NodeId node) const {
  const auto at = by_node_.find(topology::index(node));
  return at == by_node_.end() ? std::span<const std::uint32_t>() : at->second;
}

}  // namespace tessera::core
