// SPDX-License-Identifier: Apache-2.0
// Whole numbers as text. Pure.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <string>

namespace tessera {

/// Puts zeros before a number that has fewer than `width` digits.
inline std::string zero_padded(std::int64_t number, std::size_t width) {
  const std::string digits = std::to_string(number);
  return std::string(width - std::min(width, digits.size()), '0') + digits;
}

/// Writes a number as in "10,008".
std::string with_commas(std::integral auto number) {
  constexpr std::size_t kGroup = 3;
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > kGroup; at -= kGroup) text.insert(at - kGroup, ",");
  return text;
}

}  // namespace tessera
