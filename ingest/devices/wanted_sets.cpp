// SPDX-License-Identifier: Apache-2.0
#include "ingest/devices/wanted_sets.h"

#include <algorithm>
#include <unordered_set>

#include "topology/nodes/device_sets.h"

namespace tessera::ingest {

bool WantedSets::count(const ClaimObject& claim, int sign) {
  bool changes = false;
  std::map<DeviceSetKey, Wanted>& sets = by_namespace_[claim.namespace_name];
  for (const ClaimObject::Request& request : claim.requests) {
    Wanted& wanted = sets.try_emplace(request.set(), Wanted{request.selector}).first->second;
    wanted.requests += sign;
    wanted.requests_for_all += request.takes_all ? sign : 0;
    const std::int64_t like_it = request.takes_all ? wanted.requests_for_all : wanted.requests;
    changes = changes || like_it == std::max(0, sign);
    if (wanted.requests == 0) sets.erase(request.set());
  }
  if (sets.empty()) by_namespace_.erase(claim.namespace_name);
  return changes;
}

std::map<DeviceSetKey, DeviceSet> WantedSets::choose(const DeviceClasses& classes) const {
  using enum DeviceSet::Demand;
  std::map<DeviceSetKey, DeviceSet> chosen;
  std::unordered_set<topology::Symbol> names;
  const auto add = [&](const DeviceSetKey& key, const DeviceSelector& selector) {
    const topology::Symbol name = topology::device_set_resource(key.first, key.second);
    if (key.second == 0 || !names.contains(name))
      chosen[key] = {classes.at(key.first), selector, kNone, name};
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
      turn += each.second.selector.empty() ? 0U : 1U;
      by_turn.emplace(turn, &each);
    }
  }
  for (const auto& [turn, each] : by_turn) {
    const auto& [key, wanted] = *each;
    const bool is_within_limits =
        turn <= kMostOfNamespace && chosen.size() < classes.size() + kMostInAll;
    if (is_within_limits && !chosen.contains(key)) add(key, wanted.selector);
    DeviceSet& of_class = chosen.at({key.first, 0});
    DeviceSet& own = chosen.contains(key) ? chosen.at(key) : of_class;
    of_class.demand = std::max(of_class.demand, kSome);
    own.demand = std::max(own.demand, wanted.requests_for_all > 0 ? kAll : kSome);
  }
  return chosen;
}

}  // namespace tessera::ingest
