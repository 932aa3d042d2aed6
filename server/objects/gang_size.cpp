// SPDX-License-Identifier: Apache-2.0
#include "server/objects/gang_size.h"

#include <algorithm>

namespace tessera::live {

std::optional<std::size_t> exceeded_node_limit(std::int64_t pods, const Nodes& nodes) {
  constexpr std::size_t kLongestName = 253;
  constexpr std::size_t kBesideName = 5;  // These are two quotes, two commas and a number of pods.
  const std::size_t needed = std::min(static_cast<std::size_t>(pods), nodes.size());
  if (needed * (kLongestName + kBesideName) <= kMostAdmissionBytes) return std::nullopt;
  std::string_view prefix = nodes.begin()->second->hostname().view(), suffix = prefix;
  std::size_t shortest = SIZE_MAX, longest = 0;
  for (const auto& [name, node] : nodes) {
    const std::string_view host = node->hostname().view();
    while (!host.starts_with(prefix)) prefix.remove_suffix(1);
    while (!host.ends_with(suffix)) suffix.remove_prefix(1);
    shortest = std::min(shortest, host.size());
    longest = std::max(longest, host.size());
  }
  const std::size_t shared = std::min(shortest, prefix.size() + suffix.size());
  const std::size_t limit = kMostAdmissionBytes / (longest - shared + kBesideName);
  return needed > limit ? std::optional(limit) : std::nullopt;
}

}  // namespace tessera::live
