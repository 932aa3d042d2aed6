// SPDX-License-Identifier: Apache-2.0
// Figures as the tables of `simulate`, `tune`, `compare` and `loadtest` write them. Pure.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>

#include "output/text/names.h"
#include "topology/text/digits.h"
#include "topology/text/wording.h"

namespace tessera::app {

inline constexpr std::int64_t kNano = 1'000'000'000;

inline double seconds(std::int64_t nanoseconds) {
  return static_cast<double>(nanoseconds) / static_cast<double>(kNano);
}

inline std::string age(std::int64_t nanoseconds) { return output::age_text(nanoseconds / kNano); }

inline std::string grouped(std::int64_t number, const char* one, const char* many) {
  return (with_commas(number) + " ").append(word_for(number, one, many));
}

inline std::string fixed(double value, int digits) {
  char text[64] = {};
  std::snprintf(text, sizeof text, "%.*f", digits, value);
  return text;
}

/// "82.1 %"
inline std::string percent(double share) { return fixed(100 * share, 1) + " %"; }

}  // namespace tessera::app
