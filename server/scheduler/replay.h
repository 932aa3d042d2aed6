// SPDX-License-Identifier: Apache-2.0
// Replay: decides a journal again, and compares each decision with the recorded one.
//
// It takes the changes and their times, never the recorded decisions. So one difference may lead to
// many more. One owner.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <unordered_map>

#include "server/scheduler/scheduler.h"

namespace tessera::server {

class Replay {
 public:
  /// What a workload holds after a turn in which one side changed it. Null: nothing.
  struct Difference {
    std::uint64_t seq;  // the boundary of the turn
    std::string workload;
    live::GangPtr recorded, replayed;
  };
  struct Listener {
    std::function<void(const Difference&)> differs = {};
    std::function<void(std::int64_t time, const LifeEvent&)> happens = {};  // in the replay
  };
  struct Counts {
    std::uint64_t turns = 0, decisions = 0, differences = 0;
    std::uint64_t recorded_hash = 0, replayed_hash = 0;  // over who holds what after which turn
  };

  /// Where the configuration or the profile of `other` is not empty, it replaces the recorded one.
  Replay(MakeEngine make, Setup other, Listener listener)
      : scheduler_(std::move(make)), other_(std::move(other)), listener_(std::move(listener)) {}

  /// A RowSink.
  Result<void> take(const Rows& rows, bool of_snapshot);
  const Counts& counts() const { return counts_; }

 private:
  struct Side {
    std::unordered_map<std::string, live::GangPtr> held;
    std::map<std::string, live::GangPtr> before;  // of the gangs that this turn has rows of

    Result<void> take(const Row& row);
    live::GangPtr find(const std::string& key) const;
  };
  Result<void> repeat(const Row& row);
  void compare(std::uint64_t seq);

  Scheduler scheduler_;
  Setup other_;
  Listener listener_;
  Side recorded_, replayed_;
  Counts counts_;
};

}  // namespace tessera::server
