// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/ports/api_client.h"

#include <algorithm>

#include "ingest/fields/timestamp.h"

namespace tessera::kubernetes {

std::string micro_time(std::int64_t wall_time) {
  std::string text = ingest::timestamp_text(wall_time);
  text.back() = '.';
  return text + std::to_string(1'000'000 + wall_time % kSecond / 1000).substr(1) + "Z";
}

std::int64_t Backoff::next_exact(const Answer& failure) {
  constexpr int kMostDoublings = 7;
  return std::max(
      std::min(100 * kMillisecond << std::min(failures_++, kMostDoublings), 8 * kSecond),
      failure.retry_after);
}

std::int64_t Backoff::next(Runtime& runtime, const Answer& failure) {
  const std::int64_t pause = next_exact({});
  return std::max(pause, failure.retry_after) + runtime.random_up_to(pause / 4);
}

std::uint64_t ApiClient::send(Request request, ActorPtr actor, std::function<void(Answer&)> done) {
  return send(std::move(request), [actor = std::move(actor), done = std::move(done)](Answer got) {
    actor->post([done, answer = std::move(got)]() mutable { done(answer); });
  });
}

}  // namespace tessera::kubernetes
