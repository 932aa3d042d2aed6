// SPDX-License-Identifier: Apache-2.0
// Abbreviates long names of domains, such as the 42 characters of an NVLink clique.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::output {

/// A name of up to kLongestWholeName characters is never abbreviated.
inline constexpr std::size_t kLongestWholeName = 24, kShortestPrefix = 8;

/// Returns a prefix that none of the other names has. If all short prefixes are shared, it returns
/// the beginning and a unique end, as in "c07b9a54..02.7". `all` may include the name.
std::string short_name(std::string_view name, std::span<const std::string_view> all);

/// Returns the short_name() of each name, without comparing all pairs.
std::vector<std::string> short_names(std::span<const std::string_view> all);

}  // namespace tessera::output
