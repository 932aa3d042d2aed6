// SPDX-License-Identifier: Apache-2.0
// DueTimes: when a waiting gang is due, and so may reserve nodes (docs/guide/backfill.md).
//
// One owner: Cycle, which tells it of each node. Times are nanoseconds.
#pragma once

#include <span>
#include <unordered_map>

#include "config/profile.h"
#include "model/workload.h"
#include "topology/nodes/node_record.h"

namespace tessera::core {

class DueTimes {
 public:
  DueTimes(config::Profile profile, std::span<const topology::NodeRecord> nodes);

  bool enabled() const { return profile_.backfill; }
  void note(const topology::NodeRecord& node);
  void forget(Symbol node);

  /// `since`: its time in the order of its queue. INT64_MIN without backfill, and never with it.
  std::int64_t of(const Workload& workload, std::int64_t since) const;
  /// Returns true if the gang goes first among its priority after it has lost a node, and is due at
  /// once. With backfill, its limit decides instead.
  bool favors_repair(const Workload& workload) const {
    return profile_.reserves() && !enabled() && workload.total_gpus() > profile_.large_gpus;
  }

 private:
  config::Profile profile_;
  std::unordered_map<Symbol, std::int64_t> by_node_;  // usable GPUs
  std::int64_t gpus_ = 0;
};

}  // namespace tessera::core
