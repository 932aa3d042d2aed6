// SPDX-License-Identifier: Apache-2.0
#include "server/views/server_clock.h"

#include <algorithm>

#include "config/server_settings.h"
#include "server/http/clocks.h"

namespace tessera::server {

std::int64_t ServerClock::now() { return at(wall_time(), steady_nanoseconds()); }

std::int64_t ServerClock::at(std::int64_t wall, std::int64_t steady) {
  constexpr std::int64_t kLeastStep = config::kNanosPerSecond, kLasting = 60 * kLeastStep,
                         kSlowdown = 100;
  const std::lock_guard lock(mutex_);
  if (!read_at_) {
    read_at_ = steady;
    return time_ = std::max(time_, wall);
  }
  // Another thread may have come first with a later reading.
  const std::int64_t passed = std::max<std::int64_t>(0, steady - *read_at_);
  *read_at_ += passed;
  time_ += passed;
  const std::int64_t behind = wall - time_;
  if (behind < kLeastStep) {
    behind_since_.reset();
    return time_ += std::max(behind, -passed / kSlowdown);
  }
  if (!behind_since_) behind_since_ = steady;
  if (steady - *behind_since_ >= kLasting) {
    behind_since_.reset();
    time_ = wall;
  }
  return time_;
}

}  // namespace tessera::server
