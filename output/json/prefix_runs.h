// SPDX-License-Identifier: Apache-2.0
// Cuts an assignment into runs of hosts with a common name prefix.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "output/json/assignment.h"

namespace tessera::output {

inline constexpr std::size_t kMostDomainsInSlice = 100'000;
inline constexpr std::size_t kMostSlices = 1'000;

/// Bytes that two texts share at their start, and at their end.
std::size_t common_prefix(std::string_view a, std::string_view b);
std::size_t common_suffix(std::string_view a, std::string_view b);

/// End positions of the runs, ascending; the last is the number of domains. Gives one run unless
/// the host is the only level.
std::vector<std::size_t> prefix_runs(const Assignment& assignment);

}  // namespace tessera::output
