// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/stakes.h"

#include <numeric>

#include "topology/prefetch.h"

namespace tessera::core {

/// They are grouped by domain with a counting sort, since there may be 100,000.
Stakes::Stakes(const Candidates& pool, const solver::FlavorView& view, int level)
    : domains_(view.tree().level(level)), begins_(domains_.size() + 1) {
  const topology::DomainTree& tree = view.tree();
  std::vector<std::pair<std::size_t, Stake>> all;
  all.reserve(pool.size());
  std::vector<std::size_t> last(domains_.size(), SIZE_MAX);
  for (std::size_t member = 0; member < pool.size(); ++member) {
    // The candidates are sorted by age, so what they hold is scattered in memory.
    constexpr std::size_t kAhead = 8;
    if (member + 2 * kAhead < pool.size()) {
      topology::prefetch(pool[member + 2 * kAhead]->held);
      topology::prefetch(pool[member + kAhead]->held->pods.data());
      topology::prefetch(pool[member + kAhead]->held->requests.data());
    }
    for (const Held::Pods& part : pool[member]->held->pods) {
      const std::uint32_t leaf = view.leaf_of(part.cell);
      if (leaf == UINT32_MAX) continue;
      const std::size_t at =
          index(tree.ancestor(tree.domain_of(topology::LeafId{leaf}), level)) - domains_.begin;
      if (last[at] == SIZE_MAX || all[last[at]].second.member != member) {
        last[at] = all.size();
        all.emplace_back(at, Stake{member, {&part, 1}});
        ++begins_[at + 1];
      }
      std::span<const Held::Pods>& pods = all[last[at]].second.pods;
      pods = {pods.data(), static_cast<std::size_t>(&part - pods.data()) + 1};
    }
  }
  std::partial_sum(begins_.begin(), begins_.end(), begins_.begin());
  std::vector<std::size_t> next = begins_;
  stakes_.resize(all.size());
  for (const auto& [at, stake] : all) stakes_[next[at]++] = stake;
}

}  // namespace tessera::core
