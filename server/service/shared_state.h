// SPDX-License-Identifier: Apache-2.0
// SharedState: what several actors of a Service use. Any thread may use each member.
#pragma once

#include <atomic>
#include <mutex>

#include "server/service/arrivals.h"
#include "server/service/metrics.h"
#include "server/service/service_options.h"
#include "server/views/server_clock.h"
#include "server/views/watch_cache.h"

namespace tessera::server {

class SharedSettings {
 public:
  std::shared_ptr<const config::ServerSettings> get() {
    const std::lock_guard lock(mutex_);
    return settings_;
  }
  void set(const config::ServerSettings& settings) {
    const std::lock_guard lock(mutex_);
    settings_ = std::make_shared<config::ServerSettings>(settings);
  }

 private:
  std::mutex mutex_;
  std::shared_ptr<const config::ServerSettings> settings_;
};

struct SharedState {
  explicit SharedState(ServiceOptions given) : options(std::move(given)) {}

  const ServiceOptions options;
  SharedSettings settings;
  Metrics metrics{options.version};
  ServerClock clock;
  WatchCache catalogue;
  Arrivals arrivals;
  std::atomic<std::int64_t> open_changes = 0, open_bytes = 0;  // They are not answered yet.
  std::atomic<std::int64_t> unread = 0;  // The reader has not handed these requests on.
  std::atomic<bool> writable = true, reloaded = true;
  std::atomic<bool> saves = false;       // A snapshot is being written.
  std::atomic<bool> makes_room = false;  // The disk is nearly full until the cleanup ends.
};

}  // namespace tessera::server
