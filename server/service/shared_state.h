// SPDX-License-Identifier: Apache-2.0
// SharedState: what several actors of a Service use. Any thread may use each member.
#pragma once

#include <atomic>
#include <mutex>

#include "server/scheduler/scheduler.h"
#include "server/service/arrivals.h"
#include "server/service/courier.h"
#include "server/service/liveness.h"
#include "server/service/metrics.h"
#include "server/views/server_clock.h"
#include "server/views/watch_cache.h"

namespace tessera::server {

struct ServiceOptions {
  std::string version;
  Courier courier = {};                         // needed if there are effects
  std::function<void()> on_change = {};         // the catalogue has moved on
  std::function<void(Commit&)> on_commit = {};  // it is durable; its gangs and seats may be taken
  std::shared_ptr<Liveness> liveness = std::make_shared<Liveness>();
  /// Tests kill the process at these points: "append", "durable", "answered", "snapshot", "saved"
  /// (after its last part) and "compact".
  std::function<void(const char* point)> failpoint = {};
  /// A planted bug, which the crash test must find: clients are answered before the commit.
  bool answers_early = false;
  bool allows_load_test = false;  // also beside real work
  bool drops_effects = false;     // Without effects.url, earlier effects are given up.
};

struct SharedState {
  const ServiceOptions options;
  Metrics metrics{options.version};
  ServerClock clock;
  WatchCache catalogue;
  Arrivals arrivals;
  std::atomic<std::int64_t> open_changes = 0, open_bytes = 0;  // They are not answered yet.
  std::atomic<std::int64_t> unread = 0;  // The reader has not handed these requests on.
  std::atomic<bool> writable = true, reloaded = true;
  std::atomic<bool> saves = false;       // A snapshot is being written.
  std::atomic<bool> makes_room = false;  // The disk is nearly full until the cleanup ends.

  explicit SharedState(ServiceOptions given) : options(std::move(given)) {}
  std::shared_ptr<const config::ServerSettings> settings() {
    const std::lock_guard lock(mutex_);
    return settings_;
  }
  void set_settings(const config::ServerSettings& settings) {
    const std::lock_guard lock(mutex_);
    settings_ = std::make_shared<config::ServerSettings>(settings);
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<const config::ServerSettings> settings_;
};

}  // namespace tessera::server
