// SPDX-License-Identifier: Apache-2.0
#include "config/duration.h"

#include <algorithm>
#include <charconv>
#include <span>

namespace tessera::config {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t nanoseconds;
};
constexpr std::int64_t kMilli = 1'000'000, kSecond = 1'000 * kMilli;
/// Only the first four are written. Go has no days.
constexpr Unit kUnits[] = {
    {"h", 3'600 * kSecond},  {"m", 60 * kSecond}, {"s", kSecond},     {"ms", kMilli},
    {"d", 86'400 * kSecond}, {"us", 1'000},       {"\u00b5s", 1'000}, {"ns", 1}};
constexpr std::int64_t kMost = std::int64_t{36'525} * 24 * 3'600 * kSecond;

struct Duration {
  std::int64_t nanoseconds = 0;  // It is above kMost if the text is.
  bool has_days = false;
  bool is_whole = true;  // It has no fraction, and no unit below a millisecond.
};

std::optional<Duration> read_duration(std::string_view text) {
  constexpr std::string_view kNumber = "0123456789.";
  if (text == "0") return Duration{.is_whole = false};
  if (text.empty()) return std::nullopt;
  Duration sum;
  while (!text.empty()) {
    const std::string_view digits = text.substr(0, text.find_first_not_of(kNumber));
    text.remove_prefix(digits.size());
    const std::string_view name = text.substr(0, text.find_first_of(kNumber));
    text.remove_prefix(name.size());
    const Unit* unit = std::ranges::find(kUnits, name, &Unit::name);
    auto number = static_cast<double>(kMost);  // It stays if the digits are out of range.
    const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), number);
    if (unit == std::end(kUnits) || digits.empty() || read.ptr != digits.data() + digits.size())
      return std::nullopt;
    const bool is_whole = !digits.contains('.');
    const double part = number * static_cast<double>(unit->nanoseconds);
    sum.nanoseconds += part > static_cast<double>(kMost) ? kMost + 1
                       : is_whole ? static_cast<std::int64_t>(number) * unit->nanoseconds
                                  : static_cast<std::int64_t>(part);
    sum.nanoseconds = std::min(sum.nanoseconds, kMost + 1);
    sum.has_days = sum.has_days || name == "d";
    sum.is_whole = sum.is_whole && is_whole && unit->nanoseconds >= kMilli;
  }
  return sum;
}

}  // namespace

std::optional<std::int64_t> parse_duration(std::string_view text) {
  const std::optional<Duration> read = read_duration(text);
  if (!read || !read->is_whole || read->nanoseconds > kMost) return std::nullopt;
  return read->nanoseconds;
}

bool is_go_duration(std::string_view text) {
  const std::optional<Duration> read = read_duration(text);
  return read && !read->has_days;
}

std::int64_t go_duration(std::string_view text) {
  const std::optional<Duration> read = read_duration(text);
  return read && !read->has_days ? std::min(read->nanoseconds, kMost) : 0;
}

std::optional<std::int64_t> parse_any_duration(std::string_view text) {
  return text.contains('d')     ? parse_duration(text)
         : is_go_duration(text) ? std::optional(go_duration(text))
                                : std::nullopt;
}

std::string duration_text(std::int64_t nanoseconds) {
  std::string text;
  for (const Unit& unit : std::span(kUnits).first(4)) {
    const std::int64_t count = nanoseconds / unit.nanoseconds;
    nanoseconds %= unit.nanoseconds;
    if (count > 0) text += std::to_string(count) + std::string(unit.name);
  }
  return text.empty() ? "0s" : text;
}

}  // namespace tessera::config
