// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/wanted_sets.h"

#include <algorithm>
#include <unordered_set>

#include "topology/nodes/device_sets.h"

namespace tessera::ingest {

bool WantedSets::count(const ClaimObject& claim, int sign, bool is_used) {
  bool changes = false;
  std::map<DeviceSetKey, Wanted>& sets = by_namespace_[claim.namespace_name];
  for (const ClaimObject::Request& request : claim.requests) {
    Wanted& wanted = sets.try_emplace(request.set(), Wanted{request}).first->second;
    const auto add = [&](std::int64_t& number) {
      number += sign;
      changes = changes || number == std::max(0, sign);
    };
    add(wanted.requests);
    if (claim.kind == ClaimObject::Kind::kClaim && claim.source == ClaimObject::Source::kUser)
      add(wanted.named_claims);
    if (is_used) add(wanted.uses);
    if (is_used && request.takes_all) add(wanted.uses_of_all);
    if (wanted.requests == 0) sets.erase(request.set());
  }
  if (sets.empty()) by_namespace_.erase(claim.namespace_name);
  return changes;
}

std::map<DeviceSetKey, DeviceSet> WantedSets::choose(const DeviceClasses& classes) const {
  using enum DeviceSet::Demand;
  std::map<DeviceSetKey, DeviceSet> chosen;
  std::unordered_set<topology::Symbol> names;
  const auto add = [&](const DeviceSetKey& key, const ClaimObject::Request& request) {
    const topology::Symbol name = topology::device_set_resource(key.first, key.second);
    if (key.second == 0 || !names.contains(name))
      chosen[key] = {.device_class = classes.at(key.first),
                     .selector = request.selector,
                     .resource = name,
                     .capacity = request.capacity,
                     .constraint = request.constraint};
    names.insert(name);
  };
  for (const auto& each : classes) {
    add({each.first, 0}, {});
    if (each.first != kChannelClass && each.first != kDaemonClass)
      chosen.at({each.first, 0}).demand = kSome;
  }
  std::multimap<std::size_t, const std::pair<const DeviceSetKey, Wanted>*> by_turn;
  for (const auto& [namespace_name, sets] : by_namespace_) {
    std::size_t turn = 0;
    for (const auto& each : sets) {
      if (!classes.contains(each.first.first)) continue;
      turn += each.first.second == 0 ? 0U : 1U;
      by_turn.emplace(turn, &each);
    }
  }
  for (const auto& [turn, each] : by_turn) {
    const auto& [key, wanted] = *each;
    const bool is_within_limits =
        turn <= kMostOfNamespace && chosen.size() < classes.size() + kMostInAll;
    if (is_within_limits && !chosen.contains(key)) add(key, wanted.sample);
    if (wanted.uses == 0) continue;
    DeviceSet& of_class = chosen.at({key.first, 0});
    DeviceSet& own = chosen.contains(key) ? chosen.at(key) : of_class;
    of_class.demand = std::max(of_class.demand, kSome);
    of_class.stands_for_subsets = of_class.stands_for_subsets || !chosen.contains(key);
    if (wanted.named_claims > 0) own.has_fractions = of_class.has_fractions = true;
    own.demand = std::max(own.demand, wanted.uses_of_all > 0 ? kAll : kSome);
  }
  std::erase_if(chosen, [](const auto& each) {
    return each.first.second != 0 && each.second.demand == kNone;
  });
  return chosen;
}

}  // namespace tessera::ingest
