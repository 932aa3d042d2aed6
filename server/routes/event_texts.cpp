// SPDX-License-Identifier: Apache-2.0
// SPDX-License-Identifier: Apache-2.0
#include "server/routes/event_texts.h"

namespace tessera::server {

void EventTexts::append(const api::Item& item, const std::string& api_version,
                        std::uint64_t version, bool is_after, std::string& out) {
  constexpr std::size_t kMostBytes = 8 * std::size_t{1024} * 1024;
  Texts::key_type key{version, &item.kind(), is_after, api_version};
  std::unique_lock lock(mutex_);
  if (const auto known = texts_.find(key); known != texts_.end()) {
    out += known->second;
    return;
  }
  lock.unlock();
  std::string text = item.text(api_version, version);
  out += text;
  lock.lock();
  const auto [at, is_new] = texts_.try_emplace(std::move(key), std::move(text));
  if (is_new) bytes_ += at->second.size();
  while (bytes_ > kMostBytes) bytes_ -= texts_.extract(texts_.begin()).mapped().size();
}

}  // namespace tessera::server
