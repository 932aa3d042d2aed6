// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/overlaps.h"

#include <algorithm>
#include <ranges>

#include "topology/nodes/device_sets.h"
#include "topology/text/stable_hash.h"

namespace tessera::ingest {
namespace {

using topology::Symbol;
using Sets = SetOverlaps::Sets;

const Sets& entry_of(const auto& by_set, Symbol set) {
  static const Sets kNone;
  const auto found = by_set.find(set);
  return found == by_set.end() ? kNone : found->second;
}

Symbol union_resource(const Sets& members) {
  std::string names;
  for (const Symbol each : members) names.append(each.view()) += ' ';
  const std::string_view first = members.begin()->view().substr(topology::kDevicePrefix.size());
  return topology::device_set_resource(first.substr(0, first.find('_')), stable_hash(names) | 1U);
}

}  // namespace

void SetOverlaps::count(const Sets& sets, int sign) {
  const auto own = devices_.try_emplace(sets).first;
  own->second += sign;
  if (own->second == 0) devices_.erase(own);
}

bool SetOverlaps::settle() {
  if (std::ranges::equal(std::views::keys(devices_), std::views::keys(settled_))) return false;
  settled_ = devices_;
  const BySet all = find_supersets();
  const auto is_first_of_equals = [&](Symbol set) {
    const auto is_equal = [&](Symbol other) { return all.at(other).contains(set); };
    return *std::ranges::find_if(all.at(set), is_equal) == set;
  };
  const Sets firsts(std::from_range,
                    std::views::keys(all) | std::views::filter(is_first_of_equals));
  supersets_ = all;
  for (auto& [set, others] : supersets_)
    std::erase_if(others, [&](Symbol each) { return each == set || !firsts.contains(each); });
  BySet unions = find_unions(all);
  return std::exchange(unions_, unions) != unions;
}

/// Each set is among its own supersets here.
SetOverlaps::BySet SetOverlaps::find_supersets() const {
  BySet all;
  for (const Sets& sets : std::views::keys(devices_)) {
    for (const Symbol set : sets) {
      const auto [known, is_new] = all.try_emplace(set, sets);
      if (!is_new) std::erase_if(known->second, [&](Symbol each) { return !sets.contains(each); });
    }
  }
  return all;
}

/// Each group of sets that partial overlaps connect gets one union.
SetOverlaps::BySet SetOverlaps::find_unions(const BySet& supersets) const {
  BySet neighbors;
  for (const Sets& sets : std::views::keys(devices_)) {
    for (const auto [one, other] : std::views::cartesian_product(sets, sets)) {
      if (!supersets.at(one).contains(other) && !supersets.at(other).contains(one))
        neighbors[one].insert(other);
    }
  }
  BySet unions;
  while (!neighbors.empty()) {
    Sets group;
    for (std::vector open{neighbors.begin()->first}; !open.empty();) {
      const auto reached = neighbors.extract(open.back());
      group.insert(open.back());
      open.pop_back();
      if (reached) open.append_range(reached.mapped());
    }
    const Symbol resource = union_resource(group);
    for (const auto& [set, above] : supersets) {
      if (std::ranges::any_of(above, [&](Symbol each) { return group.contains(each); }))
        unions[set].insert(resource);
    }
  }
  return unions;
}

const Sets& SetOverlaps::supersets_of(Symbol set) const { return entry_of(supersets_, set); }

const Sets& SetOverlaps::unions_of(Symbol set) const { return entry_of(unions_, set); }

}  // namespace tessera::ingest
