// SPDX-License-Identifier: Apache-2.0
// ServerClock: the time of a server, in which lengths stay true when the machine's clock is set.
//
// It advances with the steady clock and never goes back. It follows a step forward once that has
// lasted a minute. While it is ahead of the machine's clock, it runs 1 % slower. Any thread.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>

namespace tessera::server {

class ServerClock {
 public:
  /// Nanoseconds since the epoch.
  std::int64_t now();
  /// The same, for these readings of the machine's clocks.
  std::int64_t at(std::int64_t wall, std::int64_t steady);
  /// Before the first reading: the time of the journal's last row.
  void resume(std::int64_t time) { time_ = time; }

 private:
  std::mutex mutex_;
  std::int64_t time_ = 0;
  std::optional<std::int64_t> read_at_, behind_since_;  // of the steady clock
};

}  // namespace tessera::server
