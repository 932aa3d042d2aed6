// SPDX-License-Identifier: Apache-2.0
#include "server/kubernetes/acting/summaries.h"

#include <algorithm>
#include <utility>

namespace tessera::kubernetes {

void Summaries::ask(const std::string& key, std::function<void(const server::Summary&)> done) {
  waiting_[key] = std::move(done);
  if (!std::exchange(busy_, true)) actor_->post_after(20 * kMillisecond, [this] { send(); });
}

void Summaries::send() {
  busy_ = !waiting_.empty();
  if (!busy_) return;
  std::set<std::string> keys;
  for (const auto& [key, done] : waiting_) keys.insert(key);
  const auto hear = [this, asked = std::exchange(waiting_, {}),
                     began = runtime_.now()](SchedulerPort::Texts texts) {
    constexpr std::int64_t kRestFactor = 20;
    for (const auto& [key, done] : asked) done(texts[key]);
    actor_->post_after(std::min(kRestFactor * (runtime_.now() - began), 60 * kSecond),
                       [this] { send(); });
  };
  scheduler_.summarize(std::move(keys), [actor = actor_, hear](SchedulerPort::Texts got) {
    actor->post([hear, texts = std::move(got)] { hear(texts); });
  });
}

}  // namespace tessera::kubernetes
