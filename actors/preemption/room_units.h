// SPDX-License-Identifier: Apache-2.0
// The room that a preemptor needs, as units that each go into one domain: its slices, its groups
// with a required level, or else single pods. The functions are pure.
//
// The units guide the search by racks, and the solver has the last word. So they leave out the
// levels between the highest and the lowest that a pod set requires, and count the pods of a group
// as so many of its largest pods as have the same GPUs.
#pragma once

#include <vector>

#include "actors/preemption/overlay.h"

namespace tessera::core {

/// So many equal pods in one domain of a level.
struct RoomUnit {
  std::shared_ptr<const solver::FilterClass> filter;            // It is null if any host may do.
  std::vector<std::pair<std::uint32_t, std::int64_t>> per_pod;  // By row of the capacity.
  int level = 0;
  std::int64_t pods = 0;

  friend bool operator==(const RoomUnit&, const RoomUnit&) = default;
};

/// Units that must lie together.
struct UnitGroup {
  struct Units {
    RoomUnit unit;
    std::int64_t count = 0, gpus = 0;  // The GPUs are those of one unit.
  };
  std::optional<topology::DomainId> within = {};
  std::optional<int> level = {};  // One domain of this level holds all units.
  std::vector<Units> units = {};  // The largest come first.
};

struct RoomUnits {
  const solver::FlavorView* view = nullptr;  // Pods on other flavors have no units.
  std::vector<UnitGroup> groups = {};        // Those with the largest units come first.
};

/// There are no groups if the room cannot be counted, for example where cells overlap.
RoomUnits room_units(const Demand& demand, const topology::Capacity& capacity);

}  // namespace tessera::core
