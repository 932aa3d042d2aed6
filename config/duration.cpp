// SPDX-License-Identifier: Apache-2.0
#include "config/duration.h"

#include <algorithm>
#include <charconv>

namespace tessera::config {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t nanoseconds;
};
constexpr std::int64_t kMilli = 1'000'000, kSecond = 1'000 * kMilli;
constexpr Unit kUnits[] = {
    {"h", 3'600 * kSecond}, {"m", 60 * kSecond}, {"s", kSecond}, {"ms", kMilli}};
/// Go has no such unit, so it is read but never written.
constexpr Unit kDay{"d", 24 * kUnits[0].nanoseconds};
constexpr std::int64_t kMost = std::int64_t{36'525} * 24 * 3'600 * kSecond;

}  // namespace

std::optional<std::int64_t> parse_duration(std::string_view text) {
  if (text.empty()) return std::nullopt;
  std::int64_t sum = 0;
  while (!text.empty()) {
    std::int64_t number = 0;
    const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (fault != std::errc() || text.front() == '-') return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    const std::string_view name = text.substr(0, text.find_first_of("0123456789"));
    const Unit* unit = name == kDay.name ? &kDay : nullptr;
    for (const Unit& each : kUnits) {
      if (each.name == name) unit = &each;
    }
    if (unit == nullptr || number > (kMost - sum) / unit->nanoseconds) return std::nullopt;
    sum += number * unit->nanoseconds;
    text.remove_prefix(name.size());
  }
  return sum;
}

bool is_go_duration(std::string_view text) {
  constexpr std::string_view kNumber = "0123456789.";
  constexpr std::string_view kNames[] = {"h", "m", "s", "ms", "us", "\u00b5s", "ns"};
  if (text.size() < 2) return text == "0";
  while (!text.empty()) {
    const std::string_view number = text.substr(0, text.find_first_not_of(kNumber));
    text.remove_prefix(number.size());
    const std::string_view unit = text.substr(0, text.find_first_of(kNumber));
    text.remove_prefix(unit.size());
    if (number.empty() || number == "." || number.find('.') != number.rfind('.')) return false;
    if (std::find(std::begin(kNames), std::end(kNames), unit) == std::end(kNames)) return false;
  }
  return true;
}

std::int64_t go_duration(std::string_view text) {
  if (!is_go_duration(text)) return 0;
  constexpr std::string_view kNumber = "0123456789.";
  double sum = 0;
  while (!text.empty()) {
    double number = 0;
    const std::string_view digits = text.substr(0, text.find_first_not_of(kNumber));
    if (std::from_chars(digits.data(), digits.data() + digits.size(), number).ec != std::errc())
      return kMost;
    text.remove_prefix(digits.size());
    const std::string_view name = text.substr(0, text.find_first_of(kNumber));
    text.remove_prefix(name.size());
    std::int64_t unit = name == "ns" ? 1 : 1'000;
    for (const Unit& each : kUnits) {
      if (each.name == name) unit = each.nanoseconds;
    }
    sum += number * static_cast<double>(unit);
  }
  return static_cast<std::int64_t>(std::min(sum, static_cast<double>(kMost)));
}

std::optional<std::int64_t> parse_any_duration(std::string_view text) {
  const std::optional<std::int64_t> whole = parse_duration(text);
  return !whole && is_go_duration(text) ? go_duration(text) : whole;
}

std::string duration_text(std::int64_t nanoseconds) {
  std::string text;
  for (const Unit& unit : kUnits) {
    const std::int64_t count = nanoseconds / unit.nanoseconds;
    nanoseconds %= unit.nanoseconds;
    if (count > 0) text += std::to_string(count) + std::string(unit.name);
  }
  return text.empty() ? "0s" : text;
}

}  // namespace tessera::config
