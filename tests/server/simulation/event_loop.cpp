// SPDX-License-Identifier: Apache-2.0
#include "tests/server/simulation/event_loop.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace tessera::simulation {

void EventLoop::after(std::int64_t delay, std::function<void()> call) {
  events_.emplace(now_ + std::max<std::int64_t>(0, delay), std::move(call));
}

void EventLoop::run_for(std::int64_t duration) {
  constexpr int kMostEvents = 1'000'000;
  const std::int64_t end = now_ + duration;
  for (int count = 0; !events_.empty() && events_.begin()->first <= end; ++count) {
    if (count == kMostEvents) throw std::runtime_error("busy loop");
    const auto event = events_.extract(events_.begin());
    now_ = std::max(now_, event.key());
    event.mapped()();
  }
  now_ = std::max(now_, end);
}

kubernetes::ActorPtr Process::spawn(const char*, bool) {
  struct LoopActor : kubernetes::Actor {
    explicit LoopActor(Process& owner) : process(owner) {}
    void post_after(std::int64_t delay, std::function<void()> call) override {
      process.after(delay, std::move(call));
    }
    Process& process;
  };
  return std::make_shared<LoopActor>(*this);
}

void Process::after(std::int64_t delay, std::function<void()> call) {
  loop_.after(delay, [this, due = delay > 0 ? now() + delay : 0, call = std::move(call)]() mutable {
    run_at(due, std::move(call));
  });
}

/// `due` is a time of the process's own clock.
void Process::run_at(std::int64_t due, std::function<void()> call) {
  if (!alive_) return;
  if (paused_) {
    backlog_.emplace_back(due, std::move(call));
  } else if (const std::int64_t left = due - now(); left > 0) {
    after(left, std::move(call));
  } else {
    call();
  }
}

void Process::pause(std::int64_t duration, bool stops_clock) {
  if (std::exchange(paused_, true)) return;
  loop_.after(duration, [=, this] {
    paused_ = false;
    if (stops_clock) lost_time_ += duration;
    for (auto& [due, call] : std::exchange(backlog_, {})) run_at(due, std::move(call));
  });
}

}  // namespace tessera::simulation
