// SPDX-License-Identifier: Apache-2.0
// StopWatchdog: ends the process if an orderly stop makes no progress, whichever thread is stuck.
//
// That loses nothing that a client was told, because answers follow the journal. SIGTERM and SIGINT
// must be blocked in all threads. Any thread may call.
#pragma once

#include <atomic>
#include <cstdint>
#include <future>
#include <memory>
#include <thread>

#include "server/service/liveness.h"

namespace tessera::server {

class StopWatchdog {
 public:
  /// A stop ends by force after `limit`, or as soon as a turn has lasted `liveness_timeout`. Both
  /// are nanoseconds.
  StopWatchdog(std::shared_ptr<const Liveness> liveness, std::int64_t liveness_timeout,
               std::int64_t limit);
  ~StopWatchdog();

  /// Starts the time limit. A signal that the main thread has not taken yet does so too.
  void note_stop() { stops_ = true; }

 private:
  std::atomic<bool> stops_ = false;
  std::promise<void> finished_;
  std::thread thread_;
};

}  // namespace tessera::server
