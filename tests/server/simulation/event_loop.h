// SPDX-License-Identifier: Apache-2.0
// EventLoop: the virtual time and the only random numbers of a simulation. Process is the Runtime
// of one replica on that loop. Everything runs on one thread.
#pragma once

#include <map>
#include <random>
#include <vector>

#include "server/kubernetes/ports/runtime.h"

namespace tessera::simulation {

using kubernetes::kMillisecond;
using kubernetes::kSecond;

class EventLoop {
 public:
  explicit EventLoop(std::uint64_t seed) : random_(seed) {}

  std::int64_t now() const { return now_; }
  std::int64_t wall_time() const { return 1'800'000'000 * kSecond + now_; }
  /// Advances the time by a nanosecond, because the connector uses times as tokens.
  std::int64_t read_clock() { return ++now_; }
  void after(std::int64_t delay, std::function<void()> call);
  void run_for(std::int64_t duration);

  /// Both limits are included.
  std::int64_t between(std::int64_t least, std::int64_t most) {
    return least +
           static_cast<std::int64_t>(random_() % (static_cast<std::uint64_t>(most - least) + 1));
  }
  bool percent(std::int64_t chance) { return between(0, 99) < chance; }
  template <class Item>
  Item one_of(const std::vector<Item>& items) {
    return items[random_() % items.size()];
  }

 private:
  std::mt19937_64 random_;
  std::int64_t now_ = kSecond;
  std::multimap<std::int64_t, std::function<void()>> events_;  // Equal times keep their order.
};

/// It must exist for as long as its loop runs.
class Process final : public kubernetes::Runtime {
 public:
  Process(EventLoop& loop, std::string identity) : loop_(loop), identity_(std::move(identity)) {}

  kubernetes::ActorPtr spawn(const char* name, bool own_thread) override;
  void compute(std::function<void()> task) override {
    after(random_up_to(10 * kMillisecond), std::move(task));
  }
  void stop() override { alive_ = false; }
  std::int64_t now() override { return loop_.read_clock() - lost_time_; }
  std::int64_t wall_time() override { return loop_.wall_time(); }
  std::int64_t random_up_to(std::int64_t most) override { return loop_.between(0, most); }
  const std::string& identity() const override { return identity_; }

  bool alive() const { return alive_; }
  bool paused() const { return paused_; }
  void after(std::int64_t delay, std::function<void()> call);
  /// With `stops_clock` the process cannot notice the pause, as in a suspended virtual machine.
  void pause(std::int64_t duration, bool stops_clock);

 private:
  void run_at(std::int64_t due, std::function<void()> call);

  EventLoop& loop_;
  const std::string identity_;
  bool alive_ = true, paused_ = false;
  std::int64_t lost_time_ = 0;
  std::vector<std::pair<std::int64_t, std::function<void()>>> backlog_;
};

}  // namespace tessera::simulation
