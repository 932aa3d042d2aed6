// SPDX-License-Identifier: Apache-2.0
// Dates and durations in the cells of a job log, as databases and spreadsheets write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tessera::ingest {

/// Reads the dates of one file, in which the day and the month have one order.
class DateCells {
 public:
  /// A cell such as "14/03/2026" proves that the day comes first. The first proof counts.
  void learn(std::string_view cell);
  /// Returns the seconds since 1970. The seconds, the time and the zone may be missing, and the
  /// default zone is UTC.
  std::optional<std::int64_t> seconds(std::string_view cell) const;
  /// Returns why a cell that looks like a date has no seconds, or an empty text.
  std::string order_fault(std::string_view cell) const;

 private:
  enum class Order : std::uint8_t { kUnknown, kDayFirst, kMonthFirst };
  Order order_ = Order::kUnknown;
};

/// Returns the seconds of "01:30:00", "2-01:30:00" or "2 days 01:30:00.5" as a decimal number.
std::optional<std::string> seconds_of_duration(std::string_view cell);

}  // namespace tessera::ingest
