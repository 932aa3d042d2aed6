// SPDX-License-Identifier: Apache-2.0
// ActorPool: the CAF scheduler of the engine. The thread that waits for the engine runs its actors.
//
// Waking a thread takes longer than a whole cycle with one gang. Helper threads therefore sleep
// until many actors have messages, as the shards do after a large plan. Actors run only during
// run(), which one thread calls at a time. The actors cannot use timeouts or delayed messages.
#pragma once

#include <caf/detail/simple_actor_clock.hpp>
#include <caf/execution_unit.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <vector>

namespace tessera::actors {

class ActorPool : public caf::scheduler::abstract_coordinator, private caf::execution_unit {
 public:
  /// A further helper wakes when `actors_per_thread` actors wait for each thread that works.
  ActorPool(caf::actor_system& system, std::size_t helpers, std::size_t actors_per_thread);

  /// Returns when no actor has a message or is running.
  void run();

  void enqueue(caf::resumable* actor) override;
  caf::actor_clock& clock() noexcept override { return clock_; }
  void start() override;
  void stop() override;

 private:
  void exec_later(caf::resumable* actor) override { enqueue(actor); }
  void help();
  void run_waiting_actors(std::unique_lock<std::mutex>& lock);

  const std::size_t actors_per_thread_;
  caf::detail::simple_actor_clock clock_;
  std::vector<std::thread> helpers_;

  std::mutex mutex_;  // It guards the following members.
  std::deque<caf::resumable*> waiting_;
  std::size_t working_ = 0;  // These threads are running actors.
  std::size_t called_ = 0;   // These threads have been woken, but have not begun.
  bool is_stopping_ = false;
  std::condition_variable changed_;
};

}  // namespace tessera::actors
