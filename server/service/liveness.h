// SPDX-License-Identifier: Apache-2.0
// Liveness: whether the scheduling turn in progress has taken too long. /livez asks.
//
// The thread that runs turns marks them; any thread may ask.
#pragma once

#include <atomic>
#include <cstdint>

#include "server/http/clocks.h"

namespace tessera::server {

class Liveness {
 public:
  /// Marks a turn for as long as it lives.
  class Turn {
   public:
    explicit Turn(Liveness& of) : of_(of) { of_.began_ = steady_nanoseconds(); }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn() { of_.began_ = kIdle; }

   private:
    Liveness& of_;
  };

  /// `timeout`: nanoseconds.
  bool stalled(std::int64_t timeout) const {
    const std::int64_t began = began_;
    return began != kIdle && steady_nanoseconds() - began >= timeout;
  }

 private:
  static constexpr std::int64_t kIdle = INT64_MAX;
  std::atomic<std::int64_t> began_ = kIdle;
};

}  // namespace tessera::server
