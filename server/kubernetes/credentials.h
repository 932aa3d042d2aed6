// SPDX-License-Identifier: Apache-2.0
// Credentials: the token and certificate that the next request uses, renewed as they expire.
//
// Any thread. A renewal by an exec plugin makes all callers wait.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "server/kubernetes/kubeconfig.h"

namespace tessera::kubernetes {

class Credentials {
 public:
  struct Current {
    std::string token;
    std::shared_ptr<const http::Channel> channel;
  };

  explicit Credentials(Access access);

  const std::string& server() const { return access_.server; }
  Result<Current> get();
  /// The server has answered 401, so the next get() renews them.
  void expire();

 private:
  Result<void> renew();

  const Access access_;
  std::mutex mutex_;
  Current current_;
  Result<void> renewal_;  // the last one
  // Nanoseconds since the epoch.
  std::int64_t expires_ = 0, renewed_ = 0;
};

}  // namespace tessera::kubernetes
