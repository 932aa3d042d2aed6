// SPDX-License-Identifier: Apache-2.0
// OpenLoop: offers gangs at planned times, whether or not earlier ones were answered.
//
// Each gang has a planned time, and its latency counts from then. A client that waited for answers
// would send less while the server stalls, and so hide the stall. Nothing is retried.
// Reads no clock: times are nanoseconds since the start of the warm-up.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

#include "app/loadtest/gang_meter.h"
#include "app/loadtest/latencies.h"

namespace tessera::app {

struct LoadPlan {
  double rate = 100;
  std::int64_t warmup = 0, duration = 0;
  std::int64_t batch = 1;  // a batch is sent when its last gang is due
  /// If it is above `rate`, the rate rises evenly to it between the warm-up and the end.
  double final_rate = 0;
  /// These are the ascending times of a trace. They take the place of the rates and of `batch`.
  std::vector<std::int64_t> times = {};

  /// Returns the end of the batch that begins with that gang. One of a trace also takes all gangs
  /// that are due by `now`.
  std::int64_t batch_end(std::int64_t first, std::int64_t now) const;
  /// Returns how long the first gang of a batch waits for the last, in seconds.
  double batch_seconds() const;
  bool ramps() const { return final_rate > rate; }
  double rate_at(std::int64_t time) const;
  std::int64_t planned(std::int64_t gang) const;
  /// The number of gangs that are planned before that time.
  std::int64_t gangs_before(std::int64_t time) const;
};

/// Of the gangs after the warm-up.
struct LoadFigures {
  struct Period {
    std::int64_t answered = 0;
    /// Of the submitted gangs that were planned in it; seconds.
    std::int64_t planned = 0;
    double sum = 0, most = 0;
  };

  /// The gangs that were planned in one of the equal parts of a ramp.
  struct Step {
    std::int64_t offered = 0, submitted = 0;
    Latencies durable;
  };

  std::int64_t submitted = 0, failed = 0, dropped = 0;
  std::map<int, std::int64_t> failed_by_code;  // 0: no answer came
  std::int64_t sent_late = 0;                  // although a connection was free
  Latencies durable, service;
  std::int64_t period = 0;  // the length of each of `periods`
  std::vector<Period> periods;
  std::vector<Step> steps;  // empty without a ramp
  std::int64_t span = 0;    // from the end of the warm-up to the last answer or planned time
  SchedulingFigures scheduling;

  std::int64_t offered() const { return submitted + failed + dropped; }
  double gangs_per_second() const;
};

class OpenLoop {
 public:
  struct Connection {
    std::function<std::int64_t()> now;
    /// False: the test ends early.
    std::function<bool(std::int64_t)> wait_until;
    /// Sends so many gangs from the first. Gives an HTTP status for each.
    std::function<std::vector<int>(std::int64_t first, std::int64_t count)> send;
  };

  /// The plan outlives this.
  explicit OpenLoop(const LoadPlan& plan);

  /// Sends batches until none is left. Each connection calls it in a thread of its own.
  void drive(const Connection& connection);
  /// After every drive() has ended.
  LoadFigures take_figures() { return std::move(figures_); }

 private:
  /// Returns the first gang of the next batch, and its end.
  std::pair<std::int64_t, std::int64_t> take_batch(std::int64_t now);
  void count(std::int64_t gang, int code, std::int64_t sent, std::int64_t answered);
  LoadFigures::Step& step_of(std::int64_t gang);

  const LoadPlan& plan_;
  const std::int64_t first_counted_, end_;
  std::mutex counting_;
  std::int64_t next_ = 0;
  LoadFigures figures_;
};

}  // namespace tessera::app
