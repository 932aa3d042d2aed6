// SPDX-License-Identifier: Apache-2.0
// Outages: the nodes of a simulation that are down, and when the next one fails or returns.
//
// One owner: the simulation. Failures of one node may overlap. A node that never returns is
// drained, so no gang waits for it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>
#include <vector>

#include "model/input.h"

namespace tessera::core {

/// Nanoseconds.
struct Outage {
  const topology::NodeRecord* node = nullptr;  // as it is while it works
  std::int64_t begin = 0, end = INT64_MAX;
  bool is_drained = false;  // The node is cordoned too, so no gang waits for it.
};

class Outages {
 public:
  /// `all` is sorted by `begin`, and outlives this.
  explicit Outages(std::span<const Outage> all) : coming_(all) {}

  /// INT64_MAX: none.
  std::int64_t next_change() const;
  /// Adds the inputs up to `now`. Calls `changed` with each hostname, and whether it is down now.
  void advance(std::int64_t now, std::vector<Input>& inputs,
               const std::function<void(Symbol, bool)>& changed);
  std::int64_t failures() const { return failures_; }
  /// Returns the GPUs of the failed nodes that would otherwise be usable.
  std::int64_t down_gpus() const { return down_gpus_; }

 private:
  std::span<const Outage> coming_;
  std::unordered_map<const topology::NodeRecord*, std::int64_t> down_until_;
  std::multimap<std::int64_t, const topology::NodeRecord*> returns_;  // some may be void
  std::int64_t failures_ = 0, down_gpus_ = 0;
};

}  // namespace tessera::core
