// SPDX-License-Identifier: Apache-2.0
#include "server/http/poster.h"

#include <curl/curl.h>

#include <exception>
#include <map>
#include <optional>
#include <string_view>

#include "server/http/client.h"

namespace tessera::http {
namespace {

std::size_t drop_piece(char*, std::size_t, std::size_t size, void*) { return size; }

std::string fault_of(const CURLMsg& message) {
  if (message.data.result != CURLE_OK) return curl_easy_strerror(message.data.result);
  long code = 0;
  curl_easy_getinfo(message.easy_handle, CURLINFO_RESPONSE_CODE, &code);
  return code / 100 == 2 ? "" : "the answer was " + std::to_string(code);
}

bool forbids_retry(CURL* curl) {
  curl_header* header = nullptr;
  return curl_easy_header(curl, "Tessera-Retry", 0, CURLH_HEADER, -1, &header) == CURLHE_OK &&
         std::string_view(header->value) == "never";
}

}  // namespace

Poster::Poster() : multi_(curl_multi_init()), thread_([this] { run(); }) {}

Poster::~Poster() {
  stop();
  curl_multi_cleanup(multi_);
}

void Poster::aim(std::string url, std::int64_t timeout) {
  const std::lock_guard lock(mutex_);
  url_ = std::move(url);
  timeout_ = timeout;
}

void Poster::post(std::function<std::string()> body, Done done) {
  const std::lock_guard lock(mutex_);
  if (stopped_) return;
  waiting_.push_back({std::move(body), std::move(done)});
  curl_multi_wakeup(multi_);
}

void Poster::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  curl_multi_wakeup(multi_);
  if (thread_.joinable()) thread_.join();
  waiting_.clear();
}

void* Poster::begin(const Post& post, void* headers) {
  std::string body;
  try {
    body = post.body();
  } catch (const std::exception& error) {
    post.done(std::string("its body cannot be made: ") + error.what(), false);
    return nullptr;
  }
  CURL* curl = curl_easy_init();
  curl_easy_setopt(curl, CURLOPT_COPYPOSTFIELDS, body.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, drop_piece);
  const std::lock_guard lock(mutex_);
  prepare_handle(curl, url_);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(timeout_ / 1'000'000));
  curl_multi_add_handle(multi_, curl);
  return curl;
}

void Poster::run() {
  constexpr std::size_t kAtOnce = 64;
  constexpr int kIdleMilliseconds = 10'000;
  curl_slist* headers =
      curl_slist_append(curl_slist_append(nullptr, "Content-Type: application/json"), "Expect:");
  std::map<CURL*, Post> open;
  const auto end = [&](CURL* curl) {
    curl_multi_remove_handle(multi_, curl);
    curl_easy_cleanup(curl);
    open.erase(curl);
  };
  for (;;) {
    std::optional<Post> next;
    if (const std::lock_guard lock(mutex_); stopped_) {
      break;
    } else if (!waiting_.empty() && open.size() < kAtOnce) {
      next = std::move(waiting_.front());
      waiting_.pop_front();
    }
    if (CURL* curl = next ? begin(*next, headers) : nullptr) open[curl].done = next->done;
    int count = 0;
    bool busy = next.has_value();
    curl_multi_perform(multi_, &count);
    for (; const CURLMsg* message = curl_multi_info_read(multi_, &count); busy = true) {
      open.at(message->easy_handle).done(fault_of(*message), forbids_retry(message->easy_handle));
      end(message->easy_handle);
    }
    if (!busy) curl_multi_poll(multi_, nullptr, 0, kIdleMilliseconds, nullptr);
  }
  while (!open.empty()) end(open.begin()->first);
  curl_slist_free_all(headers);
}

}  // namespace tessera::http
