// SPDX-License-Identifier: Apache-2.0
// CounterRoom: what is left of the shared counters of one node's pools (KEP 4815).
#pragma once

#include <algorithm>
#include <map>
#include <tuple>

#include "ingest/devices/records.h"
#include "topology/nodes/device_sets.h"

namespace tessera::ingest {

/// Adds up the counters of one name, whichever set they belong to.
inline topology::Amounts counter_amounts(std::string_view driver, const Counters& counters) {
  topology::Amounts sums;
  for (const auto& [name, amount] : counters)
    sums.add({{topology::counter_resource(driver, name.substr(name.rfind('/') + 1)), amount}});
  return sums;
}

class CounterRoom {
 public:
  /// All slices outlive this.
  void add(const SliceObject& slice) {
    for (const auto& [name, amount] : slice.counters) left_[key_of(slice, name)] = amount;
  }
  /// A counter that no slice defines has no room.
  bool fits(const SliceObject& slice, const Device& device) const {
    return std::all_of(device.consumes.begin(), device.consumes.end(), [&](const auto& each) {
      const auto left = left_.find(key_of(slice, each.first));
      return left != left_.end() && left->second >= each.second;
    });
  }
  void take(const SliceObject& slice, const Device& device) {
    for (const auto& [name, amount] : device.consumes) {
      std::int64_t& left = left_[key_of(slice, name)];
      left -= std::min(left, amount);
    }
  }

 private:
  using Key = std::tuple<std::string_view, std::string_view, std::string_view>;
  static Key key_of(const SliceObject& slice, std::string_view name) {
    return {slice.driver, slice.pool, name};
  }

  std::map<Key, std::int64_t> left_;
};

}  // namespace tessera::ingest
