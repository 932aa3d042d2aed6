// SPDX-License-Identifier: Apache-2.0
// Credentials: the token and certificate that the next request uses, renewed as they expire.
//
// Any thread. A renewal by an exec plugin makes all callers wait.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "server/kubernetes/ports/kubeconfig.h"
#include "server/kubernetes/ports/runtime.h"

namespace tessera::kubernetes {

class Credentials {
 public:
  struct Current {
    std::string token;
    std::shared_ptr<const http::Channel> channel;
  };

  /// A command waits for as long as its user needs to log in.
  static constexpr std::int64_t kNoTimeout = INT64_MAX;

  /// An exec plugin is killed after `plugin_timeout` nanoseconds.
  explicit Credentials(Access access, std::int64_t plugin_timeout = 60 * kSecond);

  const std::string& server() const { return access_.server; }
  bool allows_compression() const { return access_.allows_compression; }
  Result<Current> get();
  /// The server has answered 401, so the next get() renews them.
  void expire();

 private:
  Result<void> renew();
  void reload_certificate();

  const Access access_;
  const std::int64_t plugin_timeout_;
  std::mutex mutex_;
  Current current_;
  Result<void> renewal_;  // the last one
  // Nanoseconds since the epoch.
  std::int64_t expires_ = 0, renewed_ = 0;
};

}  // namespace tessera::kubernetes
