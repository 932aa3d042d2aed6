// SPDX-License-Identifier: Apache-2.0
// Handovers: holds back an `admit` until the gangs that ran on its nodes have been told to stop.
//
// An evicted gang keeps its nodes until its `evict` is acknowledged. A gang that is deleted, or
// that a fact displaces, loses them at once, so the order is kept here. One owner; effects come in
// the order of their ids.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "server/scheduler/life_event.h"

namespace tessera::server {

class Handovers {
 public:
  struct Admit {
    std::uint64_t id = 0;
    std::string gang;
  };

  /// False: the effect must wait until close() returns it.
  bool open(const LifeEvent& effect);
  /// The effect is acknowledged. Returns the admits that wait for nothing any more.
  std::vector<Admit> close(std::uint64_t id);

 private:
  /// An open `evict` or `end`.
  struct Stop {
    std::vector<topology::Symbol> places;
    std::vector<Admit> waiting = {};
  };

  std::unordered_map<std::uint64_t, Stop> stops_;
  std::unordered_map<topology::Symbol, std::unordered_set<std::uint64_t>> stops_by_place_;
  std::unordered_map<std::uint64_t, std::size_t> awaited_;  // by admit: how many stops
};

}  // namespace tessera::server
