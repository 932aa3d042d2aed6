// SPDX-License-Identifier: Apache-2.0
#include "actors/runtime/actor_pool.h"

#include <caf/resumable.hpp>

namespace tessera::actors {

ActorPool::ActorPool(caf::actor_system& system, std::size_t helpers, std::size_t actors_per_thread)
    : abstract_coordinator(system),
      execution_unit(&system),
      actors_per_thread_(actors_per_thread),
      helpers_(helpers) {}

void ActorPool::start() {
  abstract_coordinator::start();
  for (std::thread& helper : helpers_) helper = std::thread([this] { help(); });
}

void ActorPool::stop() {
  run();
  stop_actors();
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  for (std::thread& helper : helpers_) helper.join();
}

void ActorPool::enqueue(caf::resumable* actor) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back(actor);
}

void ActorPool::run() {
  std::unique_lock lock(mutex_);
  for (run_waiting_actors(lock); working_ > 0; run_waiting_actors(lock)) {
    changed_.wait(lock, [this] { return called_ > 0 || working_ == 0; });
    if (called_ > 0) --called_;
  }
  called_ = 0;
}

void ActorPool::help() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return called_ > 0 || is_stopping_; });
    if (is_stopping_) return;
    --called_;
    run_waiting_actors(lock);
    if (working_ == 0) changed_.notify_all();
  }
}

void ActorPool::run_waiting_actors(std::unique_lock<std::mutex>& lock) {
  ++working_;
  while (!waiting_.empty()) {
    caf::resumable* const actor = waiting_.front();
    waiting_.pop_front();
    const std::size_t awake = working_ + called_;
    const bool needs_help =
        awake <= helpers_.size() && waiting_.size() >= awake * actors_per_thread_;
    if (needs_help) ++called_;
    lock.unlock();
    if (needs_help) changed_.notify_one();
    const bool has_messages = actor->resume(this, max_throughput()) == caf::resumable::resume_later;
    if (!has_messages) intrusive_ptr_release(actor);
    lock.lock();
    if (has_messages) waiting_.push_back(actor);
  }
  --working_;
}

}  // namespace tessera::actors
