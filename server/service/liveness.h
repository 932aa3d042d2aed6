// SPDX-License-Identifier: Apache-2.0
// Liveness: whether the turn in progress on a watched thread has taken too long. /livez asks.
//
// The thread that runs turns marks them; any thread may ask.
#pragma once

#include <atomic>
#include <cstdint>

#include "server/http/clocks.h"

namespace tessera::server {

class Liveness {
 public:
  enum class Thread : std::uint8_t { kEngine, kConnector };

  /// Marks a turn for as long as it lives.
  class Turn {
   public:
    explicit Turn(Liveness& of, Thread thread = Thread::kEngine)
        : began_(thread == Thread::kEngine ? of.engine_ : of.connector_) {
      began_ = steady_nanoseconds();
    }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;
    ~Turn() { began_ = kIdle; }

   private:
    std::atomic<std::int64_t>& began_;
  };

  /// Says which thread has been in one turn for `timeout` nanoseconds, or returns null.
  const char* stalled(std::int64_t timeout) const {
    const std::int64_t limit = steady_nanoseconds() - timeout;
    if (engine_ <= limit) return "the engine makes no progress";
    return connector_ <= limit ? "the Kubernetes connector makes no progress" : nullptr;
  }

 private:
  static constexpr std::int64_t kIdle = INT64_MAX;
  std::atomic<std::int64_t> engine_ = kIdle, connector_ = kIdle;  // when their turns began
};

}  // namespace tessera::server
