// SPDX-License-Identifier: Apache-2.0
// Worker: an actor whose messages are calls on the object that it owns.
//
// Any thread may post. Calls run one at a time, in the order of each sender. An exception is a
// broken invariant: it ends the process, and the next start recovers.
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstdint>
#include <functional>
#include <memory>

namespace tessera::server {

/// For a system whose pooled actors all share one thread.
std::unique_ptr<caf::actor_system_config> one_pooled_thread();

class Worker {
 public:
  /// `name` outlives the worker. It gets a thread of its own unless it is `pooled`.
  Worker(caf::actor_system& system, const char* name, bool pooled = false);

  void post(std::function<void()> call);
  void post_after(std::int64_t nanoseconds, std::function<void()> call);
  /// Returns when the call has run, or was dropped.
  void run(const std::function<void()>& call);
  /// From now on its thread runs behind all others.
  void give_way();
  /// Posted calls that have not begun.
  std::int64_t depth() const { return *depth_; }
  /// Earlier calls still run. Later ones are dropped.
  void end();

 private:
  std::shared_ptr<std::atomic<std::int64_t>> depth_ = std::make_shared<std::atomic<std::int64_t>>();
  caf::actor actor_;
};

}  // namespace tessera::server
