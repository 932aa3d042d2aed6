// SPDX-License-Identifier: Apache-2.0
// Lag: how old the leader's knowledge may be. It follows from the faults that were injected.
#pragma once

#include "tests/server/simulation/event_loop.h"

namespace tessera::simulation {

class Lag {
 public:
  /// Without a fault, the leader has reacted to a change after this time.
  static constexpr std::int64_t kUsual = 2 * kSecond;
  static constexpr std::int64_t kLongestRetry = 12 * kSecond;

  explicit Lag(const EventLoop& loop) : loop_(loop) {}

  /// A fault begins now and lasts that long. The leader may then still pause before a retry.
  void add_fault(std::int64_t duration) {
    if (!is_raised()) began_ = loop_.now();
    ends_ = std::max(ends_, loop_.now() + duration + kLongestRetry);
  }
  bool is_raised() const { return was_raised_since(loop_.now()); }
  bool was_raised_since(std::int64_t time) const { return time < ends_; }
  /// The leader knows all that happened before the returned time.
  std::int64_t horizon() const { return (is_raised() ? began_ : loop_.now()) - kUsual; }

 private:
  const EventLoop& loop_;
  std::int64_t began_ = 0, ends_ = INT64_MIN;  // These bound the latest run of overlapping faults.
};

}  // namespace tessera::simulation
