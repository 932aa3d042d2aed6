// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/label_domains.h"

#include <algorithm>

namespace tessera::core {

const std::shared_ptr<const LabelDomains::ByDomain>& LabelDomains::of(topology::Symbol label,
                                                                      Nodes nodes) {
  std::shared_ptr<const ByDomain>& known = by_label_[label];
  if (known) return known;
  ByDomain found;
  for (std::uint32_t n = 0; n < nodes.size(); ++n) {
    if (const auto domain = nodes[n].labels.find(label))
      found[*domain].push_back(topology::NodeId{n});
  }
  return known = std::make_shared<const ByDomain>(std::move(found));
}

const std::vector<topology::Symbol>& LabelDomains::passing(
    topology::Symbol label, Nodes nodes, const std::string& key,
    const std::function<bool(topology::NodeId)>& test) {
  constexpr std::size_t kMostTests = 256;
  if (passing_.size() >= kMostTests) passing_.clear();
  const auto [at, is_new] = passing_.try_emplace(label.str() + "\n" + key);
  if (!is_new) return at->second;
  for (const auto& [domain, own] : *of(label, nodes)) {
    if (std::any_of(own.begin(), own.end(), test)) at->second.push_back(domain);
  }
  return at->second;
}

}  // namespace tessera::core
