// SPDX-License-Identifier: Apache-2.0
#include "server/http/poster.h"

#include <exception>

namespace tessera::http {

void Poster::aim(std::string url, std::int64_t timeout) {
  const std::lock_guard lock(mutex_);
  url_ = std::move(url);
  timeout_ = timeout;
}

void Poster::post(std::function<std::string()> body, Done done) {
  auto prepare = [this, body = std::move(body)]() -> Result<Exchange> {
    Exchange exchange{"POST", "", "", {"Content-Type: application/json", "Expect:"}};
    try {
      exchange.body = body();
    } catch (const std::exception& error) {
      return fail(ErrorCode::kInternal, std::string("its body cannot be made: ") + error.what());
    }
    exchange.pieces = [](std::string_view) {};
    const std::lock_guard lock(mutex_);
    if (url_.empty()) return fail(ErrorCode::kNotFound, "effects.url is not set");
    exchange.url = url_;
    exchange.timeout = timeout_;
    return exchange;
  };
  transport_.send(
      Transport::Lane::kUrgent, std::move(prepare),
      [done = std::move(done)](const Result<Response>& response) {
        if (!response) return done(response.error().message, false);
        done(response->code / 100 == 2 ? "" : "the answer was " + std::to_string(response->code),
             response->header("Tessera-Retry") == "never");
      });
}

}  // namespace tessera::http
