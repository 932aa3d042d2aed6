// SPDX-License-Identifier: Apache-2.0
// Poster: sends JSON bodies to one URL from a thread of its own, at most 64 at a time.
//
// Any thread may call. It tries each body once. Any answer 2xx is a success. Another answer
// with the header `Tessera-Retry: never` is a permanent failure.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>

#include "server/http/transport.h"

namespace tessera::http {

class Poster {
 public:
  /// `fault` is empty after a success.
  using Done = std::function<void(std::string fault, bool permanent)>;

  /// `timeout`: nanoseconds.
  void aim(std::string url, std::int64_t timeout);
  /// Both are called on the poster's thread.
  void post(std::function<std::string()> body, Done done);
  /// Drops all posts, also later ones, without a call.
  void stop() { transport_.stop(); }

 private:
  std::mutex mutex_;
  std::string url_;
  std::int64_t timeout_ = 0;
  Transport transport_{64};
};

}  // namespace tessera::http
