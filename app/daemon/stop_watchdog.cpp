// SPDX-License-Identifier: Apache-2.0
#include "app/daemon/stop_watchdog.h"

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <optional>

#include "app/console/exit_code.h"
#include "server/service/log.h"

namespace tessera::server {
namespace {

bool stop_signal_is_pending() {
  sigset_t pending;
  sigpending(&pending);
  return sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1;
}

[[noreturn]] void end_by_force(const std::string& why) {
  // The log itself may be what is stuck.
  const auto logged = std::async(std::launch::async, [&] {
    write_log(LogLevel::kError, "stopped without a snapshot: " + why);
  });
  logged.wait_for(std::chrono::seconds(1));
  std::_Exit(static_cast<int>(app::Exit::kInternal));
}

}  // namespace

StopWatchdog::StopWatchdog(std::shared_ptr<const Liveness> liveness, std::int64_t liveness_timeout,
                           std::int64_t limit)
    : thread_([=, this, liveness = std::move(liveness), finished = finished_.get_future()] {
        std::optional<std::int64_t> deadline;
        while (finished.wait_for(std::chrono::milliseconds(200)) != std::future_status::ready) {
          if (!deadline && (stops_ || stop_signal_is_pending()))
            deadline = steady_nanoseconds() + limit;
          if (!deadline) continue;
          if (const char* stall = liveness->stalled(liveness_timeout)) end_by_force(stall);
          if (steady_nanoseconds() >= *deadline) end_by_force("the stop takes too long");
        }
      }) {}

StopWatchdog::~StopWatchdog() {
  finished_.set_value();
  thread_.join();
}

}  // namespace tessera::server
