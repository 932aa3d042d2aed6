// SPDX-License-Identifier: Apache-2.0
// How many pods each rack could take if some gangs left (docs/internals/preemption.md).
//
// The counts are upper bounds: they ignore pod slots, locks, closed hosts, promises and inner
// slices. So they can rule a domain out, and the solver decides about the rest. Racks are counted
// as oneTBB tasks, which only read the cluster. The results do not depend on the number of threads.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "actors/cache/occupants.h"
#include "solver/counting/workers.h"
#include "solver/gang/flavor_view.h"
#include "solver/gang/gang.h"

namespace tessera::core {

/// Room that every placement of a gang needs: that for some pods of one pod set.
struct RoomNeed {
  const solver::FlavorView* view = nullptr;
  std::shared_ptr<const solver::FilterClass> filter = {};            // Null if any leaf may do.
  std::vector<std::pair<std::uint32_t, std::int64_t>> per_pod = {};  // By row of the capacity.
  int rack_level = 0;             // The level above the hosts, or else the last level.
  std::optional<int> level = {};  // One domain of this level must hold all pods.
  std::int64_t slice = 1;         // A rack takes a multiple of this.
  std::int64_t pods = 0;

  friend bool operator==(const RoomNeed&, const RoomNeed&) = default;
};

/// Returns nothing if no bound is known, for example where cells overlap.
std::optional<RoomNeed> room_need(const solver::Gang& gang, std::size_t pod_set, std::int64_t pods,
                                  const solver::FlavorView& view,
                                  const topology::Capacity& capacity);

/// The label of the nearest level that is required of a pod set, and the name of its topology.
std::pair<std::optional<topology::Symbol>, std::string_view> required_level(
    const solver::Gang& gang, std::size_t pod_set);

/// The leaves at or below a domain.
topology::DomainRange leaves_below(const topology::DomainTree& tree, topology::DomainId domain);

/// Counting a hundred leaves costs about as much as taking one gang off the books and testing.
inline bool is_worth_counting_racks(const RoomNeed& need, std::size_t gangs) {
  return gangs >= need.view->tree().leaf_count() / 100;
}

struct RackSource {
  const topology::Capacity& capacity;
  const Occupants& occupants;
  solver::Workers& workers;
};

/// Gangs leave in the order of their turns.
using LeavingTurn = std::array<std::int64_t, 3>;
inline constexpr LeavingTurn kLeavesAtOnce{INT64_MIN, INT64_MIN, INT64_MIN},
    kNeverLeaves{INT64_MAX, INT64_MAX, INT64_MAX};
/// Several threads call it at once.
using LeavesAt = std::function<LeavingTurn(const Occupant&)>;

/// Sets `pods[r]` for each of `racks`, which are positions in the rack level, to what the rack
/// takes without the gangs that leave at once.
void count_racks(const RoomNeed& need, const RackSource& source, const LeavesAt& leaves_at,
                 std::span<const std::uint32_t> racks, std::span<std::int64_t> pods);

struct FirstRoom {
  LeavingTurn turn = {};
  topology::DomainId domain{};  // It has no meaning if the need has no level.

  // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
  friend auto operator<=>(const FirstRoom&, const FirstRoom&) = default;
};
/// Returns each domain that could ever hold the pods, with the first turn in which it could. The
/// earliest comes first.
std::vector<FirstRoom> first_rooms(const RoomNeed& need, const RackSource& source,
                                   const LeavesAt& leaves_at);

}  // namespace tessera::core
