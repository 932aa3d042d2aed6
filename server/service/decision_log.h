// SPDX-License-Identifier: Apache-2.0
// DecisionLog: writes one line for each admission, eviction and replacement, within a rate limit.
//
// The actor `journal` owns it. Times are nanoseconds of a steady clock.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "server/scheduler/life_event.h"

namespace tessera::server {

class DecisionLog {
 public:
  static constexpr std::int64_t kLinesPerPeriod = 200, kPeriod = 10'000'000'000;

  explicit DecisionLog(std::function<void(const std::string&)> write) : write_(std::move(write)) {}

  void add(const LifeEvent& event, std::int64_t now);
  /// If the period is over, it writes how many decisions were left out.
  void advance(std::int64_t now);

 private:
  std::function<void(const std::string&)> write_;
  std::int64_t period_end_ = 0, decisions_ = 0;
};

}  // namespace tessera::server
