// SPDX-License-Identifier: Apache-2.0
#include "server/objects/node_samples.h"

#include <algorithm>

#include "topology/derive.h"

namespace tessera::live {

bool NodeSamples::ByIds::operator()(const std::vector<topology::Symbol>& a,
                                    const std::vector<topology::Symbol>& b) const {
  return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(),
                                      [](auto x, auto y) { return x.id() < y.id(); });
}

bool NodeSamples::count(const topology::NodeRecord& node, int sign, By by) {
  std::vector<std::uint32_t> keys;
  keys.reserve(node.labels.size());
  for (const auto& [key, value] : node.labels) keys.push_back(key.id());
  const auto [at, is_new] = sorts_.try_emplace({node.usable(), std::move(keys)});
  Sort& sort = at->second;
  if (is_new) {
    sort.sample.ready = node.usable();
    std::vector<topology::Labels::Entry> labels(node.labels.begin(), node.labels.end());
    for (auto& [key, value] : labels) value = key;
    sort.sample.labels = topology::Labels(std::move(labels));
    if (node.usable()) sort.nesting_keys = topology::nesting_keys(node.labels);
  }
  std::vector<topology::Symbol> values;
  for (const topology::Symbol key : sort.nesting_keys) values.push_back(*node.labels.find(key));
  const auto [place, is_new_place] = sort.places.try_emplace(std::move(values));
  if ((place->second += sign) > 0) return by == By::kPlace ? is_new_place : is_new;
  sort.places.erase(place);
  if (!sort.places.empty()) return by == By::kPlace;
  sorts_.erase(at);
  return true;
}

std::vector<topology::NodeRecord> NodeSamples::nodes(By by) const {
  std::vector<topology::NodeRecord> samples;
  for (const auto& [keys, sort] : sorts_) {
    for (const auto& [values, nodes] : sort.places) {
      topology::NodeRecord& sample = samples.emplace_back(sort.sample);
      if (by == By::kSort) break;
      for (std::size_t i = 0; i < values.size(); ++i)
        sample.labels.set(sort.nesting_keys[i], values[i]);
    }
  }
  return samples;
}

}  // namespace tessera::live
