// SPDX-License-Identifier: Apache-2.0
#include "topology/nodes/integer.h"

#include <charconv>

namespace tessera::topology {

std::optional<std::int64_t> parse_integer(std::string_view text) {
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) return std::nullopt;
  }
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<std::int64_t> parse_digits(std::string_view text) {
  return text.starts_with('+') || text.starts_with('-') ? std::nullopt : parse_integer(text);
}

}  // namespace tessera::topology
