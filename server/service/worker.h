// SPDX-License-Identifier: Apache-2.0
// Worker: an actor with a thread of its own, whose messages are calls on the object that it owns.
//
// Any thread may post. Calls run one at a time, in the order of each sender. An exception is a
// broken invariant: it ends the process, and the next start recovers.
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstdint>
#include <functional>

namespace tessera::server {

class Worker {
 public:
  /// `name` outlives the worker.
  Worker(caf::actor_system& system, const char* name);

  void post(std::function<void()> call);
  void post_after(std::int64_t nanoseconds, std::function<void()> call);
  /// Returns when the call has run, or was dropped.
  void run(const std::function<void()>& call);
  /// From now on its thread runs behind all others.
  void give_way();
  /// Posted calls that have not begun.
  std::int64_t depth() const { return depth_; }
  /// Earlier calls still run. Later ones are dropped.
  void end();

 private:
  std::atomic<std::int64_t> depth_ = 0;
  caf::actor actor_;
};

}  // namespace tessera::server
