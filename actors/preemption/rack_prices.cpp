// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/rack_prices.h"

#include <algorithm>

#include "actors/preemption/free_room.h"

namespace tessera::core {

void VictimPrice::add(const VictimPrice& more) {
  borrowed_gpus = topology::saturating_add(borrowed_gpus, more.borrowed_gpus);
  highest_rank = std::max(highest_rank, more.highest_rank);
  lost_gpu_seconds = topology::saturating_add(lost_gpu_seconds, more.lost_gpu_seconds);
  gpus = topology::saturating_add(gpus, more.gpus);
}

RackPrices::RackPrices(const RoomUnit& unit, const VictimPool& pool, const solver::FlavorView& view,
                       HostRoom& room, ClusterUsage& usage)
    : unit_(unit),
      pool_(pool),
      view_(view),
      room_(room),
      stakes_(pool.candidates, view, unit.level),
      first_domain_(view.tree().level(unit.level).begin),
      prices_(view.tree().level(unit.level).size()),
      is_known_(prices_.size()) {
  if (unit.filter) rule_out_untouched(usage);
}

/// A domain without candidates can only lose room during the search.
void RackPrices::rule_out_untouched(ClusterUsage& usage) {
  const RoomNeed need{&view_, unit_.filter, unit_.per_pod};
  const FreeRoom free(need, usage);
  for (std::uint32_t at = 0; at < prices_.size(); ++at) {
    const topology::DomainId domain{first_domain_ + at};
    is_known_[at] = stakes_.in(domain).empty() && free.pods_in(domain) < unit_.pods;
  }
}

const std::optional<VictimPrice>& RackPrices::price(topology::DomainId domain) {
  const std::size_t at = index(domain) - first_domain_;
  std::optional<VictimPrice>& known = prices_[at];
  if (is_known_[at]) return known;
  is_known_[at] = true;
  if (!find_victims(domain)) return known = std::nullopt;
  VictimPrice sum;
  for (const Stakes::Stake* each : gone_) sum.add(pool_.prices[each->member]);
  return known = sum;
}

std::optional<std::vector<std::size_t>> RackPrices::victims(topology::DomainId domain) {
  if (!find_victims(domain)) return std::nullopt;
  std::vector<std::size_t> members;
  members.reserve(gone_.size());
  for (const Stakes::Stake* each : gone_) members.push_back(each->member);
  return members;
}

topology::DomainId RackPrices::forget(std::uint32_t leaf) {
  const topology::DomainTree& tree = view_.tree();
  const topology::DomainId domain =
      tree.ancestor(tree.domain_of(topology::LeafId{leaf}), unit_.level);
  is_known_[index(domain) - first_domain_] = false;
  return domain;
}

/// Frees the room of the stake, or takes it if `sign` is -1. If it counts, it returns how many more
/// pods fit then.
template <bool Counts>
std::int64_t RackPrices::release(const Stakes::Stake& stake, topology::DomainRange leaves,
                                 std::int64_t sign) {
  const Held& held = *pool_.candidates[stake.member]->held;
  std::int64_t more = 0;
  for (const Held::Pods& part : stake.pods) {
    const std::uint32_t leaf = view_.leaf_of(part.cell);
    if (leaf < leaves.begin || leaf >= leaves.end) continue;
    if constexpr (Counts) more -= room_.pods_that_fit(leaf, unit_);
    room_.release(leaf, *held.requests[part.pod_set], sign * part.pods);
    if constexpr (Counts) more += room_.pods_that_fit(leaf, unit_);
  }
  return more;
}

/// Leaves the room as it was.
bool RackPrices::find_victims(topology::DomainId domain) {
  const topology::DomainRange leaves = leaves_below(view_.tree(), domain);
  std::int64_t pods = 0;
  for (std::uint32_t leaf = leaves.begin; leaf < leaves.end; ++leaf)
    pods += room_.pods_that_fit(leaf, unit_);
  gone_.clear();
  for (const Stakes::Stake& each : stakes_.in(domain)) {
    if (pods >= unit_.pods) break;
    if (!pool_.is_available[each.member]) continue;
    pods += release<true>(each, leaves, 1);
    gone_.push_back(&each);
  }
  const bool fits = pods >= unit_.pods;
  for (std::size_t i = gone_.size(); fits && i-- > 0;) {
    const std::int64_t with_it = pods + release<true>(*gone_[i], leaves, -1);
    if (with_it < unit_.pods) {
      release<false>(*gone_[i], leaves, 1);
      continue;
    }
    pods = with_it;
    gone_[i] = nullptr;
  }
  std::erase(gone_, nullptr);
  for (const Stakes::Stake* each : gone_) release<false>(*each, leaves, -1);
  return fits;
}

}  // namespace tessera::core
