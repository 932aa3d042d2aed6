// SPDX-License-Identifier: Apache-2.0
// Lengths of time as Kubernetes' configurations write them: "5m", "1h30m", "250ms".
//
// Pure functions over whole numbers of d, h, m, s and ms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace tessera::config {

/// Nanoseconds. Nothing if the text is no length of time, or is longer than 100 years.
std::optional<std::int64_t> parse_duration(std::string_view text);

/// True if Go reads the text as a duration without a sign: also "1.5h", "10us" and "0".
bool is_go_duration(std::string_view text);

/// Such a text in nanoseconds, at most 100 years. 0 if it is none.
std::int64_t go_duration(std::string_view text);

/// Reads either of these forms, so both "7d" and "1.5h".
std::optional<std::int64_t> parse_any_duration(std::string_view text);

/// Ends a message about a text that is no duration.
inline constexpr const char* kDurationUnits =
    " (write whole numbers with the units d, h, m, s and ms, as in 1d12h)";

/// The length of time as a text, without parts below a millisecond.
std::string duration_text(std::int64_t nanoseconds);

}  // namespace tessera::config
