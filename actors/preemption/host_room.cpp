// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/host_room.h"

namespace tessera::core {

HostRoom::HostRoom(const RoomUnits& units, const topology::Capacity& capacity)
    : view_(*units.view),
      free_(capacity.rows(topology::Basis::kFree)),
      column_of_row_(capacity.resources().size(), kNoColumn),
      copy_of_leaf_(view_.cells().size()) {
  for (const UnitGroup& group : units.groups) {
    for (const UnitGroup::Units& each : group.units) {
      for (const auto& [row, amount] : each.unit.per_pod) {
        if (column_of_row_[row] != kNoColumn) continue;
        column_of_row_[row] = rows_.size();
        rows_.push_back(row);
      }
    }
  }
}

void HostRoom::copy(std::uint32_t leaf) {
  for (const std::uint32_t row : rows_)
    copies_.push_back(free_.get(row, index(view_.cells()[leaf])));
  copy_of_leaf_[leaf] = static_cast<std::uint32_t>(copies_.size() / rows_.size());
}

}  // namespace tessera::core
