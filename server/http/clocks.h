// SPDX-License-Identifier: Apache-2.0
// The clocks of the machine. Only commands read them; code that decides never does.
#pragma once

#include <cstdint>
#include <string>

namespace tessera {

/// Nanoseconds of a steady clock, for figures.
std::int64_t steady_nanoseconds();
/// Nanoseconds since the epoch.
std::int64_t wall_time();
std::int64_t now_seconds();

}  // namespace tessera
