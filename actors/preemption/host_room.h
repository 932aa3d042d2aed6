// SPDX-License-Identifier: Apache-2.0
// HostRoom: a private copy of what is free on each host, in the resources that a preemptor asks
// for. The search by racks changes it in place of the capacity, which the count index follows.
#pragma once

#include <algorithm>
#include <vector>

#include "actors/preemption/room_units.h"

namespace tessera::core {

class HostRoom {
 public:
  /// The view outlives this.
  HostRoom(const RoomUnits& units, const topology::Capacity& capacity);

  /// Returns how many pods of the unit the host takes, up to all.
  std::int64_t pods_that_fit(std::uint32_t leaf, const RoomUnit& unit) const {
    std::int64_t pods = unit.pods;
    for (const auto& [row, amount] : unit.per_pod) {
      const std::int64_t left = free_[leaf * width_ + column_of_row_[row]];
      if (left < amount) return 0;
      if (left < topology::saturating_mul(amount, pods)) pods = left / amount;
    }
    const bool is_usable =
        unit.filter ? unit.filter->verdict[leaf] == 0 : view_.tree().shown(topology::LeafId{leaf});
    return is_usable ? pods : 0;
  }

  /// Frees the room of so many pods, or takes it if the number is negative.
  void release(std::uint32_t leaf, const PodRequest& request, std::int64_t pods) {
    for (const auto& [row, amount] : request.rows.entries) add(leaf, row, amount, pods);
  }
  void release(std::uint32_t leaf, const RoomUnit& unit, std::int64_t pods) {
    for (const auto& [row, amount] : unit.per_pod) add(leaf, row, amount, pods);
  }

 private:
  static constexpr std::size_t kNoColumn = SIZE_MAX;

  void add(std::uint32_t leaf, std::uint32_t row, std::int64_t amount, std::int64_t pods) {
    if (column_of_row_[row] == kNoColumn) return;
    std::int64_t& left = free_[leaf * width_ + column_of_row_[row]];
    left = topology::saturating_add(left, topology::saturating_mul(amount, pods));
  }

  const solver::FlavorView& view_;
  std::vector<std::size_t> column_of_row_;
  std::size_t width_ = 0;
  std::vector<std::int64_t> free_;  // By leaf, and then by column.
};

}  // namespace tessera::core
