// SPDX-License-Identifier: Apache-2.0
// RoomLimits: the most pods that a preemptor could get, by rack, for the requests that come again.
//
// Part of ClusterCache, which reports each cell whose occupants or node have changed. Only the
// racks of those cells are counted again, so a search in vain costs what has changed since the last
// one. One owner.
#pragma once

#include <list>
#include <vector>

#include "actors/cache/rack_room.h"

namespace tessera::core {

/// The gangs that a preemptor could at most evict, or need not wait for.
struct Evictable {
  /// Those of each queue whose priority is at most this. The queues are ascending.
  std::vector<std::pair<QuotaNode, std::int64_t>> queues;
  std::vector<GangId> gangs;     // These are ascending too.
  bool is_displacement = false;  // It then leaves out the queues' gangs of the protected size.

  bool includes(const Occupant& occupant) const;
  friend bool operator==(const Evictable&, const Evictable&) = default;
};

class RoomLimits {
 public:
  /// Returns false if the pods would not fit even without all these gangs.
  bool may_fit(RoomNeed need, const Evictable& evictable, const RackSource& source);

  void note_change(topology::CellId cell);
  /// Call this when domains may have other numbers or other hosts.
  void clear();

 private:
  struct Table {
    RoomNeed need;  // Its number of pods is 0.
    Evictable evictable;
    std::vector<std::int64_t> by_rack = {};  // Further racks are counted only if these are too few.
    std::int64_t most = 0;  // One domain of the required level takes at most so many pods.
    std::size_t seen = 0;   // It includes so many of `changed_`.
  };

  void count(Table& table, std::span<const std::uint32_t> racks, const RackSource& source) const;
  std::vector<std::uint32_t> changed_racks(const Table& table) const;

  std::list<Table> tables_;  // The most recently used comes first.
  std::vector<topology::CellId> changed_;
};

}  // namespace tessera::core
