// SPDX-License-Identifier: Apache-2.0
// Patience: a preemptor waits until its wait has cost as much as its victims had at stake when it
// began to wait (docs/guide/goodput.md).
//
// It is a value. Gangs of one shape find the same victims, so they share it, and differ only in the
// time at which they were queued. Times are nanoseconds.
#pragma once

#include <cstdint>
#include <vector>

#include "actors/quota/ledger.h"
#include "model/gang_id.h"

namespace tessera::core {

struct Patience {
  struct Victim {
    std::int64_t admitted_at = INT64_MAX;  // INT64_MAX means that it is unknown.
    std::int64_t checkpoint_interval = 0, gpus = 0;
    GangId gang{};
  };

  std::vector<Victim> victims = {};
  std::int64_t restart_time = 0, percent = 100;
  double preemptor_gpus = 0;
  std::int64_t longest = 0;  // No victims make it wait longer.
  /// This part of the gang had no room or no quota when they were found, and this part has none
  /// now. The cost is taken to fall in the same proportion.
  double lacked = 1, lacks = 1;
  /// If it reclaims, this much of its queue's nominal quota is kept from later gangs of that queue.
  QuotaUse own_quota = {};

  /// Returns the GPU-seconds that an eviction at `queued_since` would have lost.
  double cost(std::int64_t queued_since) const;
  /// Returns the time from which a gang that was queued then may evict the victims.
  std::int64_t end(std::int64_t queued_since) const;
};

}  // namespace tessera::core
