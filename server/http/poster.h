// SPDX-License-Identifier: Apache-2.0
// Poster: sends JSON bodies to one URL from a thread of its own, at most 64 at a time.
//
// Any thread may call. It tries each body once. Any answer 2xx is a success. Another answer
// with the header `Tessera-Retry: never` is a permanent failure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace tessera::http {

class Poster {
 public:
  /// `fault` is empty after a success.
  using Done = std::function<void(std::string fault, bool permanent)>;

  Poster();
  ~Poster();

  /// `timeout`: nanoseconds.
  void aim(std::string url, std::int64_t timeout);
  /// Both are called on the poster's thread.
  void post(std::function<std::string()> body, Done done);
  /// Drops all posts, also later ones, without a call.
  void stop();

 private:
  struct Post {
    std::function<std::string()> body;
    Done done;
  };
  void run();
  void* begin(const Post& post, void* headers);  // null: the post has failed

  void* multi_;
  std::mutex mutex_;
  std::string url_;
  std::int64_t timeout_ = 0;
  std::deque<Post> waiting_;
  bool stopped_ = false;
  std::thread thread_;
};

}  // namespace tessera::http
