// SPDX-License-Identifier: Apache-2.0
// Closed cells: cells that take no new pods, whatever is free on them.
//
// The planner's books close spare hosts and exclusive domains (actors/cache). A closure withholds
// far more pod slots than a cell has. So every search, index and snapshot sees it without knowing
// of it, and the missing amount tells why the cell is closed. Closures add up.
#pragma once

#include <cstdint>
#include <string_view>

#include "topology/capacity.h"

namespace tessera::topology {

/// The value is the number of pod slots that are withheld.
enum class Closure : std::int64_t {
  kOpen = 0,
  kSpare = std::int64_t{1} << 34,
  kExclusive = std::int64_t{1} << 44,
};

inline std::uint32_t slots_row(const Capacity& capacity) {
  return static_cast<std::uint32_t>(capacity.row(pods_resource()));
}

/// `times` -1 undoes it.
inline void close_cell(Capacity& capacity, CellId cell, Closure why, std::int64_t times) {
  capacity.withhold(cell, slots_row(capacity), static_cast<std::int64_t>(why) * times);
}

inline Closure closure_of(const Capacity& capacity, CellId cell) {
  const std::int64_t slots = capacity.left(slots_row(capacity), cell);
  for (const Closure why : {Closure::kExclusive, Closure::kSpare}) {
    if (slots < -static_cast<std::int64_t>(why) / 2) return why;
  }
  return Closure::kOpen;
}

/// For people; `why` is not kOpen.
inline std::string_view closure_text(Closure why) {
  return why == Closure::kSpare ? "held spare" : "in an exclusive domain";
}

/// True if pods of an admitted workload are booked on the cell, closed or not.
inline bool has_bookings(const Capacity& capacity, CellId cell) {
  const std::uint32_t row = slots_row(capacity);
  const std::int64_t taken =
      saturating_sub(capacity.rows(Basis::kEmpty).get(row, index(cell)), capacity.left(row, cell));
  return taken % static_cast<std::int64_t>(Closure::kSpare) > 0;
}

}  // namespace tessera::topology
