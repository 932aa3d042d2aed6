// SPDX-License-Identifier: Apache-2.0
// Form: which values a key of the configuration takes. A value that is no text is held as a number.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace tessera::config {

/// Whole numbers from `least` to `most`, both included.
struct Range {
  std::int64_t least, most;
};

/// This is the number of an optional key that has no value.
inline constexpr std::int64_t kUnset = INT64_MIN;

struct Form {
  enum class Type : std::uint8_t {
    kMap,
    kMaps,  // This is a list of maps.
    kText,
    kTexts,
    kAmounts,  // This is a map from resources to numbers.
    kChoice,   // The number is the position in `choices`.
    kChoices,  // This is a list, and each of `choices` is a bit of the number.
    kNumber,
    kCount,  // This is a number that may stand in quotes.
    kBytes,
    kDuration,  // The number counts nanoseconds.
  };

  Type type = Type::kText;
  std::vector<std::string> choices = {};
  Range range = {0, INT64_MAX};

  static Form flag() { return {Type::kChoice, {"false", "true"}}; }
  bool is_flag() const { return choices == flag().choices; }

  /// Returns the value as users write it, or the entries of a list.
  std::vector<std::string> words(std::int64_t value) const;
  /// Joins such words to one line.
  std::string line(const std::vector<std::string>& words) const;
  /// Returns a phrase such as "from 1 to 8", or an empty text if the type says it all.
  std::string limits() const;
};

}  // namespace tessera::config
