// SPDX-License-Identifier: Apache-2.0
#include "actors/cache/room_limits.h"

#include <algorithm>
#include <numeric>

namespace tessera::core {
namespace {

std::int64_t most_in_one_domain(const RoomNeed& need, std::span<const std::int64_t> by_rack) {
  if (!need.level) return std::accumulate(by_rack.begin(), by_rack.end(), std::int64_t{0});
  const topology::DomainTree& tree = need.view->tree();
  const std::uint32_t first = tree.level(need.rack_level).begin;
  std::int64_t most = 0, sum = 0;
  topology::DomainId last{};
  for (std::uint32_t rack = 0; rack < by_rack.size(); ++rack) {
    const topology::DomainId domain = tree.ancestor(topology::DomainId{first + rack}, *need.level);
    sum = by_rack[rack] + (std::exchange(last, domain) == domain ? sum : 0);
    most = std::max(most, sum);
  }
  return most;
}

}  // namespace

bool Evictable::includes(const Occupant& occupant) const {
  const auto own = std::partition_point(
      queues.begin(), queues.end(), [&](const auto& each) { return each.first < occupant.queue; });
  const bool is_in_reach =
      own != queues.end() && own->first == occupant.queue && occupant.priority <= own->second;
  return (is_in_reach && !(is_displacement && occupant.has_protected_size)) ||
         std::binary_search(gangs.begin(), gangs.end(), occupant.gang);
}

bool RoomLimits::may_fit(RoomNeed need, const Evictable& evictable, const RackSource& source) {
  constexpr std::size_t kMostTables = 256, kFirstRacks = 8;
  const std::int64_t pods = std::exchange(need.pods, 0);
  const auto known = std::find_if(tables_.begin(), tables_.end(), [&](const Table& each) {
    return each.need == need && each.evictable == evictable;
  });
  if (known != tables_.end()) {
    tables_.splice(tables_.begin(), tables_, known);
    if (known->seen < changed_.size()) count(*known, changed_racks(*known), source);
  } else {
    if (tables_.size() == kMostTables) tables_.pop_back();
    tables_.push_front({std::move(need), evictable});
  }
  Table& table = tables_.front();
  const std::size_t all = table.need.view->tree().level(table.need.rack_level).size();
  while (table.most < pods && table.by_rack.size() < all) {
    const std::size_t counted = table.by_rack.size();
    std::vector<std::uint32_t> racks(std::min(all - counted, kFirstRacks + 3 * counted));
    std::ranges::iota(racks, static_cast<std::uint32_t>(counted));
    table.by_rack.resize(counted + racks.size());
    count(table, racks, source);
  }
  return table.most >= pods;
}

void RoomLimits::count(Table& table, std::span<const std::uint32_t> racks,
                       const RackSource& source) const {
  const auto sizes = [&] {
    std::vector<std::int64_t> pods;
    pods.reserve(racks.size());
    for (const std::uint32_t rack : racks) pods.push_back(table.by_rack[rack]);
    return pods;
  };
  const auto leaves_at = [&](const Occupant& each) {
    return table.evictable.includes(each) ? kLeavesAtOnce : kNeverLeaves;
  };
  const std::vector<std::int64_t> before = sizes();
  count_racks(table.need, source, leaves_at, racks, table.by_rack);
  if (sizes() != before) table.most = most_in_one_domain(table.need, table.by_rack);
  table.seen = changed_.size();
}

std::vector<std::uint32_t> RoomLimits::changed_racks(const Table& table) const {
  const topology::DomainTree& tree = table.need.view->tree();
  const int level = table.need.rack_level;
  std::vector<std::uint32_t> racks;
  for (const topology::CellId cell : std::span(changed_).subspan(table.seen)) {
    const std::uint32_t leaf = table.need.view->leaf_of(cell);
    if (leaf == UINT32_MAX) continue;
    const std::uint32_t rack = index(tree.ancestor(tree.domain_of(topology::LeafId{leaf}), level)) -
                               tree.level(level).begin;
    if (rack < table.by_rack.size() && (racks.empty() || racks.back() != rack))
      racks.push_back(rack);
  }
  std::sort(racks.begin(), racks.end());
  racks.erase(std::unique(racks.begin(), racks.end()), racks.end());
  return racks;
}

/// A table that nobody has used for half of the record is dropped with that half.
void RoomLimits::note_change(topology::CellId cell) {
  constexpr std::size_t kHalf = 8192;
  if (tables_.empty()) return changed_.clear();
  changed_.push_back(cell);
  if (changed_.size() < 2 * kHalf) return;
  changed_.erase(changed_.begin(), changed_.begin() + kHalf);
  tables_.remove_if([](const Table& each) { return each.seen < kHalf; });
  for (Table& each : tables_) each.seen -= kHalf;
}

void RoomLimits::clear() {
  tables_.clear();
  changed_.clear();
}

}  // namespace tessera::core
