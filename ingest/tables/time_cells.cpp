// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/time_cells.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <format>

#include "ingest/fields/timestamp.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

constexpr int kMonths = 12;
constexpr std::size_t kLongestDate = 48;

struct WrittenDate {
  int year = 0, month = 0, day = 0;
  bool has_open_order = false;  // The month was written first, and may be the day.
  std::string time = {};
};

re2::StringPiece piece(std::string_view text) { return {text.data(), text.size()}; }

std::optional<std::int64_t> seconds_of_iso(std::string text) {
  constexpr std::size_t kDay = 10;
  if (text.size() < kDay || text.size() > kLongestDate || text[4] != '-') return std::nullopt;
  if (text.ends_with("UTC")) text.resize(text.size() - 3);
  if (text.size() > kDay && text[kDay] == ' ') text[kDay] = 'T';
  std::erase(text, ' ');
  const std::size_t sign = text.find_first_of("+-", kDay);
  if (sign != std::string::npos && sign + 5 == text.size()) text.insert(sign + 3, ":");
  for (const char* rest : {"", "Z", ":00", ":00Z", "T00:00:00Z"}) {
    if (const auto time = parse_timestamp(text + rest)) return *time / 1'000'000'000;
  }
  return std::nullopt;
}

/// Returns 1 for "Jan" or "January", and 0 for a word that names no month.
int month_named(const std::string& word) {
  constexpr std::array<std::string_view, kMonths> kNames = {
      "january", "february", "march",     "april",   "may",      "june",
      "july",    "august",   "september", "october", "november", "december"};
  const std::string name = lower_case(word);
  const auto* const found =
      std::ranges::find_if(kNames, [&](std::string_view each) { return each.starts_with(name); });
  return found == kNames.end() ? 0 : static_cast<int>(found - kNames.begin()) + 1;
}

std::optional<WrittenDate> written_date(std::string_view cell) {
  static const RE2 kYearFirst(R"((\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:[ T]+(.*))?)");
  static const RE2 kDotted(R"((\d\d?)\.(\d\d?)\.(\d{4}|\d\d)(?:,? +(.*))?)");
  static const RE2 kSlashed(R"((\d\d?)/(\d\d?)/(\d{4}|\d\d)(?:,? +(.*))?)");
  static const RE2 kDashed(R"((\d\d?)-(\d\d?)-(\d{4})(?:,? +(.*))?)");
  static const RE2 kDayAndName(R"((\d\d?)[ -]([A-Za-z]{3,9})[ -](\d{4}|\d\d)(?:,? +(.*))?)");
  static const RE2 kNameAndDay(R"(([A-Za-z]{3,9}) +(\d\d?),? (\d{4})(?:,? +(.*))?)");
  const bool may_be_date =
      cell.size() <= kLongestDate &&
      (cell.find_first_of("/- ") != std::string_view::npos || std::ranges::count(cell, '.') == 2);
  if (!may_be_date) return std::nullopt;
  const re2::StringPiece text = piece(cell);
  WrittenDate date;
  std::string name;
  if (RE2::FullMatch(text, kSlashed, &date.month, &date.day, &date.year, &date.time) ||
      RE2::FullMatch(text, kDashed, &date.month, &date.day, &date.year, &date.time)) {
    date.has_open_order = true;
  } else if (RE2::FullMatch(text, kDayAndName, &date.day, &name, &date.year, &date.time) ||
             RE2::FullMatch(text, kNameAndDay, &name, &date.day, &date.year, &date.time)) {
    date.month = month_named(name);
  } else if (!RE2::FullMatch(text, kYearFirst, &date.year, &date.month, &date.day, &date.time) &&
             !RE2::FullMatch(text, kDotted, &date.day, &date.month, &date.year, &date.time)) {
    return std::nullopt;
  }
  if (date.year < 100) date.year += date.year < 70 ? 2000 : 1900;
  return date;
}

/// Returns "T20:05:00" for "8:05 PM".
std::optional<std::string> iso_time(const std::string& time) {
  static const RE2 kTime(R"((?i)(\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?) *([AP]M)? *(.*))");
  if (time.empty()) return "";
  int hour = 0;
  std::string minutes, half, zone;
  if (!RE2::FullMatch(time, kTime, &hour, &minutes, &half, &zone)) return std::nullopt;
  if (!half.empty() && (hour < 1 || hour > 12)) return std::nullopt;
  if (!half.empty()) hour = hour % 12 + (lower_case(half) == "pm" ? 12 : 0);
  return std::format("T{:02}{}{}{}", hour, minutes, minutes.size() == 3 ? ":00" : "", zone);
}

}  // namespace

void DateCells::learn(std::string_view cell) {
  const bool is_iso = cell.size() > 4 && cell[4] == '-' && cell[1] != '-' && cell[2] != '-';
  if (order_ != Order::kUnknown || is_iso) return;
  const std::optional<WrittenDate> date = written_date(cell);
  if (!date || !date->has_open_order || (date->month > kMonths) == (date->day > kMonths)) return;
  order_ = date->month > kMonths ? Order::kDayFirst : Order::kMonthFirst;
}

std::optional<std::int64_t> DateCells::seconds(std::string_view cell) const {
  if (const auto seconds = seconds_of_iso(std::string(cell))) return seconds;
  std::optional<WrittenDate> date = written_date(cell);
  if (!date) return std::nullopt;
  if (date->has_open_order && order_ == Order::kUnknown && date->day != date->month)
    return std::nullopt;
  if (date->has_open_order && order_ == Order::kDayFirst) std::swap(date->day, date->month);
  return iso_time(date->time).and_then([&](const std::string& time) {
    return seconds_of_iso(
        std::format("{:04}-{:02}-{:02}{}", date->year, date->month, date->day, time));
  });
}

std::string DateCells::order_fault(std::string_view cell) const {
  const std::optional<WrittenDate> date = written_date(cell);
  if (!date || !date->has_open_order) return {};
  if (order_ == Order::kUnknown && date->month <= kMonths && date->day != date->month)
    return "may have the day or the month first, and no row shows which: save dates as 2026-03-01";
  if (order_ == Order::kDayFirst && date->day > kMonths)
    return "has the month first, but an earlier date has the day first";
  if (order_ == Order::kMonthFirst && date->month > kMonths)
    return "has the day first, but an earlier date has the month first";
  return {};
}

std::optional<std::string> seconds_of_duration(std::string_view cell) {
  static const RE2 kDuration(
      R"((?:(\d{1,5})(?:-| days?,? ))?(\d{1,6}):([0-5]\d):([0-5]\d)(\.\d+)?)");
  std::string days, fraction;
  std::int64_t hours = 0, minutes = 0, seconds = 0;
  if (!cell.contains(':') ||
      !RE2::FullMatch(piece(cell), kDuration, &days, &hours, &minutes, &seconds, &fraction))
    return std::nullopt;
  if (!days.empty()) hours += 24 * std::stoll(days);
  return std::to_string((hours * 60 + minutes) * 60 + seconds) + fraction;
}

}  // namespace tessera::ingest
