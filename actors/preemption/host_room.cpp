// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/host_room.h"

namespace tessera::core {

HostRoom::HostRoom(const RoomUnits& units, const topology::Capacity& capacity)
    : view_(*units.view), column_of_row_(capacity.resources().size(), kNoColumn) {
  std::vector<std::uint32_t> rows;
  for (const UnitGroup& group : units.groups) {
    for (const UnitGroup::Units& each : group.units) {
      for (const auto& [row, amount] : each.unit.per_pod) {
        if (column_of_row_[row] != kNoColumn) continue;
        column_of_row_[row] = width_++;
        rows.push_back(row);
      }
    }
  }
  const auto& free = capacity.rows(topology::Basis::kFree);
  free_.reserve(view_.cells().size() * width_);
  for (const topology::CellId cell : view_.cells()) {
    for (const std::uint32_t row : rows) free_.push_back(free.get(row, index(cell)));
  }
}

}  // namespace tessera::core
