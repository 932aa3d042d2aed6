// SPDX-License-Identifier: Apache-2.0
// HostRoom: what is free on each host, in the resources that a preemptor asks for, with private
// changes. The search by racks changes it in place of the capacity, which the count index follows.
#pragma once

#include <algorithm>
#include <vector>

#include "actors/preemption/room_units.h"

namespace tessera::core {

class HostRoom {
 public:
  /// The view and the capacity outlive this.
  HostRoom(const RoomUnits& units, const topology::Capacity& capacity);

  /// Returns how many pods of the unit the host takes, up to all.
  std::int64_t pods_that_fit(std::uint32_t leaf, const RoomUnit& unit) const {
    std::int64_t pods = unit.pods;
    for (const auto& [row, amount] : unit.per_pod) {
      const std::int64_t left = copy_of_leaf_[leaf] == 0
                                    ? free_.get(row, index(view_.cells()[leaf]))
                                    : copies_[position(leaf, row)];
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

  std::size_t position(std::uint32_t leaf, std::uint32_t row) const {
    return (copy_of_leaf_[leaf] - 1) * rows_.size() + column_of_row_[row];
  }
  void add(std::uint32_t leaf, std::uint32_t row, std::int64_t amount, std::int64_t pods) {
    if (column_of_row_[row] == kNoColumn) return;
    if (copy_of_leaf_[leaf] == 0) copy(leaf);
    std::int64_t& left = copies_[position(leaf, row)];
    left = topology::saturating_add(left, topology::saturating_mul(amount, pods));
  }
  void copy(std::uint32_t leaf);

  const solver::FlavorView& view_;
  const topology::ChunkedRows<std::int64_t>& free_;
  std::vector<std::uint32_t> rows_;  // by column
  std::vector<std::size_t> column_of_row_;
  std::vector<std::uint32_t> copy_of_leaf_;  // Copies count from 1. An unchanged leaf has 0.
  std::vector<std::int64_t> copies_;         // By copy, and then by column.
};

}  // namespace tessera::core
