// SPDX-License-Identifier: Apache-2.0
#include "server/objects/node_samples.h"

namespace tessera::live {

bool NodeSamples::count(const topology::NodeRecord& node, int sign) {
  std::vector<std::uint32_t> keys;
  keys.reserve(node.labels.size());
  for (const auto& [key, value] : node.labels) keys.push_back(key.id());
  const auto [at, is_new] = sorts_.try_emplace({node.usable(), std::move(keys)});
  Sort& sort = at->second;
  if (is_new) {
    sort.sample.ready = node.usable();
    for (const auto& [key, value] : node.labels) sort.sample.labels.set(key, key);
  }
  if ((sort.nodes += sign) > 0) return is_new;
  sorts_.erase(at);
  return true;
}

std::vector<topology::NodeRecord> NodeSamples::nodes() const {
  std::vector<topology::NodeRecord> samples;
  for (const auto& [keys, sort] : sorts_) samples.push_back(sort.sample);
  return samples;
}

}  // namespace tessera::live
