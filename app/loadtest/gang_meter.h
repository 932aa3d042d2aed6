// SPDX-License-Identifier: Apache-2.0
// GangMeter: follows the gangs of a load test from their submission to their end, and measures how
// the server schedules them.
//
// It reads no clock: times are nanoseconds since the start of the warm-up. It keeps only the gangs
// that wait or run. One thread at a time.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "app/loadtest/latencies.h"
#include "app/loadtest/test_input.h"
#include "app/simulate/simulation_result.h"

namespace tessera::app {

/// The warm-up is not counted.
struct SchedulingFigures {
  /// A gang that has never been admitted counts with its wait so far.
  struct Waits {
    std::int64_t gangs = 0, waiting = 0;
    Latencies seconds = {};
  };
  struct RackTime {
    double gpu_seconds = 0, by_ratio = 0;
    std::optional<double> ratio() const {
      return gpu_seconds > 0 ? std::optional(by_ratio / gpu_seconds) : std::nullopt;
    }
  };
  struct Period {
    double seconds = 0, gpu_seconds = 0, waiting_seconds = 0;
    RackTime racks = {};
    std::int64_t admissions = 0, evictions = 0;
    std::int64_t first_admissions = 0;
    double waits = 0;  // This is the sum for the first admissions, in seconds.
  };

  Waits all;
  std::array<Waits, core::kSizeClasses> by_size;
  std::map<std::int64_t, Waits> by_priority;
  std::int64_t admitted = 0, evictions = 0;
  double gpu_use = 0, admissions_per_second = 0;  // These two end with the last planned gang.
  RackTime racks;
  Latencies ends;  // from the end of a gang's run until the server had stored its deletion
  std::int64_t gpus = 0, period = 0;
  std::vector<Period> periods;
};

class GangMeter {
 public:
  struct Holding {
    std::vector<std::int64_t> pods;  // by pod set
    std::int64_t racks = 0;          // It is 0 if they are not known.
    bool is_evicted = false;         // It is in its grace period.
  };
  struct End {
    std::int64_t time = 0, gang = 0;
  };

  /// The measurement lasts from `begin` to `end`, and the test may go on after that.
  GangMeter(std::int64_t gpus, std::int64_t begin, std::int64_t end);

  /// Call this before the gang is sent, and forget() if the server refuses it.
  void submit(std::int64_t number, TestGang gang, std::int64_t planned, std::int64_t now);
  void forget(std::int64_t number, std::int64_t now);
  /// The server shows the gang with this admission, or without one.
  void observe(std::int64_t number, const std::optional<Holding>& holding, std::int64_t now);
  /// Returns the gangs whose run is over, and forgets them.
  std::vector<End> take_ended(std::int64_t now);
  void note_deletion(const End& end, std::int64_t now);

  /// Returns the number of gangs that the server has not shown yet.
  std::int64_t unseen() const { return unseen_; }
  /// Returns true if a gang waits, and another one will end.
  bool may_admit_more() const { return waiting_ > 0 && !ends_.empty(); }
  /// Returns the gangs that are left. Those that wait come first.
  std::vector<std::int64_t> remaining() const;
  SchedulingFigures finish(std::int64_t now);

 private:
  struct Gang {
    enum class State : std::uint8_t { kUnseen, kWaits, kRuns, kInGrace, kEvicted };
    TestGang asked;
    std::int64_t planned = 0;
    State state = State::kUnseen;
    std::int64_t admitted_at = 0, gpus = 0, saved = 0;
    double rack_ratio = 0;  // It is 0 if the gang does not count.

    std::int64_t end() const;
    bool holds() const { return state == State::kRuns || state == State::kInGrace; }
  };

  void advance(std::int64_t now);
  SchedulingFigures::Period& period_at(std::int64_t time);
  void admit(std::int64_t number, Gang& gang);
  void begin_grace(Gang& gang);
  void stop(std::int64_t number, Gang& gang);
  void hold(Gang& gang, const Holding& holding);
  void count_held(const Gang& gang, std::int64_t sign);
  std::array<SchedulingFigures::Waits*, 3> waits_of(const Gang& gang);

  const std::int64_t begin_, end_;
  std::int64_t now_ = 0;
  std::unordered_map<std::int64_t, Gang> gangs_;
  std::set<std::pair<std::int64_t, std::int64_t>> ends_;  // a time, and a gang
  std::int64_t unseen_ = 0, waiting_ = 0, held_ = 0, held_in_racks_ = 0, admissions_ = 0;
  double held_by_ratio_ = 0, gpu_seconds_ = 0;
  SchedulingFigures figures_;
};

}  // namespace tessera::app
