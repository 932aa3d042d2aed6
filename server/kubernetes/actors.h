// SPDX-License-Identifier: Apache-2.0
// Actors: the CAF actors of the connector. CAF stays behind this header.
//
// Any thread may call. All actors without a thread of their own share one thread, so they may share
// objects without a lock. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

namespace tessera::kubernetes {

inline constexpr std::int64_t kMillisecond = 1'000'000, kSecond = 1000 * kMillisecond;

/// It ends with its last owner.
class Actor {
 public:
  virtual ~Actor() = default;
  virtual void post_after(std::int64_t delay, std::function<void()> call) = 0;
  void post(std::function<void()> call) { post_after(0, std::move(call)); }
};
using ActorPtr = std::shared_ptr<Actor>;

class Actors {
 public:
  Actors();
  ~Actors();

  /// `name` outlives the actor.
  ActorPtr spawn(const char* name, bool own_thread = false);
  /// No call runs after it has returned. Later posts are dropped.
  void stop();

 private:
  struct Members;
  class Member;
  struct System;
  std::shared_ptr<Members> members_;
  std::unique_ptr<System> system_;
};

}  // namespace tessera::kubernetes
