// SPDX-License-Identifier: Apache-2.0
// IdleLog: divides the idle GPU time of a simulation by its cause.
//
// A gang that can never start is no demand. That is known only at the end, so the log keeps the
// changes of the queue until then.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "app/simulate/account.h"

namespace tessera::core {

class IdleLog {
 public:
  /// The n-th call is for the gang at position n of the trace.
  void arrive(std::int64_t gpus) { entries_.push_back({Kind::kArrival, gpus}); }
  void requeue(std::int64_t gpus) { entries_.push_back({Kind::kReturn, gpus}); }
  void admit(std::int64_t gpus) { entries_.push_back({Kind::kAdmission, gpus}); }
  void note_idle(std::int64_t begin, std::int64_t end, std::int64_t gpus) {
    if (gpus > 0) entries_.push_back({Kind::kIdle, gpus, begin, end});
  }

  /// `hopeless` has the positions of the gangs that could never start.
  void book(const std::set<std::size_t>& hopeless, GpuAccount& account) const;

 private:
  enum class Kind : std::uint8_t { kArrival, kReturn, kAdmission, kIdle };
  struct Entry {
    Kind kind = Kind::kIdle;
    std::int64_t gpus = 0, begin = 0, end = 0;
  };

  std::vector<Entry> entries_;
};

}  // namespace tessera::core
