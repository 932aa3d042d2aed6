// SPDX-License-Identifier: Apache-2.0
// Runtime: the actors, clocks and random numbers of the connector, which has no other source of
// them. The program uses Actors, and the simulation uses one event queue in virtual time.
//
// Any thread may call. All actors without a thread of their own share one thread, so they may share
// objects without a lock. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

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

class Runtime {
 public:
  virtual ~Runtime() = default;

  /// `name` outlives the actor.
  virtual ActorPtr spawn(const char* name, bool own_thread) = 0;
  /// Runs the task on any thread, beside the actors and other tasks.
  virtual void compute(std::function<void()> task) = 0;
  /// No call runs after it has returned. Later posts are dropped.
  virtual void stop() = 0;

  /// Reads the steady clock. Each reading is later than the one before.
  virtual std::int64_t now() = 0;
  /// Returns the time since the epoch.
  virtual std::int64_t wall_time() = 0;
  /// Returns a number from 0 to `most`.
  virtual std::int64_t random_up_to(std::int64_t most) = 0;
  /// Returns the name of this process in the Lease and in Events.
  virtual const std::string& identity() const = 0;
};

}  // namespace tessera::kubernetes
