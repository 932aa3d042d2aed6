// SPDX-License-Identifier: Apache-2.0
// SimulatedJob: how far the job of a gang has come, and what its GPU time was spent on.
//
// It knows no nodes and no engine. The simulation tells it what happens, in the order of time.
// Times are nanoseconds.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "app/simulate/simulation_result.h"

namespace tessera::core {

class SimulatedJob {
 public:
  /// All outlive this. The job adds to the account and to the lost GPU time of the result, and to
  /// the work of `permanent` unless that is null.
  SimulatedJob(const Arrival& arrival, SimulationResult& result, PermanentGang* permanent = nullptr)
      : arrival_(&arrival),
        result_(&result),
        permanent_(permanent),
        run_(arrival.resubmit.every > 0 ? arrival.resubmit.every : arrival.run),
        since_(arrival.at),
        start_left_(arrival.start.value_or(0)) {}

  /// The gang holds this many more GPUs from now on, or fewer.
  void resize(std::int64_t now, std::int64_t gpus) { sizes_.emplace_back(now, gpus); }
  /// It has all its nodes, after it was queued or stalled.
  void run(std::int64_t now);
  /// It has lost a node. `keeps_a_pod` matters only to a job that recovers from memory.
  void stall(std::int64_t now, bool keeps_a_pod);
  /// Its pods end, and it is queued from then on. With the cause kUseful, it loses nothing.
  /// Returns the time that it has lost since it last began to run.
  std::int64_t stop(std::int64_t end, GpuAccount::Part cause);
  /// It has finished, and is queued with its whole run before it.
  void resubmit(std::int64_t now);
  void run_for_ever() { run_ = INT64_MAX; }

  /// Returns null if the job has a run time.
  PermanentGang* permanent() const { return permanent_; }
  bool is_stalled() const { return state_ == State::kStalled; }
  /// This is valid while it is queued.
  std::int64_t queued_since() const { return since_; }
  std::int64_t gpus() const;
  /// These two are valid while it runs.
  std::int64_t ready_at() const { return topology::saturating_add(since_, start_left_); }
  std::int64_t end_at() const;
  std::int64_t saved() const { return saved_; }
  /// Returns the sum of its finished periods in a queue or in a stall.
  std::int64_t waited() const { return waited_; }

 private:
  enum class State : std::uint8_t { kQueued, kRunning, kStalled };
  using Period = std::pair<std::int64_t, std::int64_t>;

  void enter(State state, std::int64_t now);
  void fall_back(GpuAccount::Part cause);
  std::int64_t unsaved() const;
  void book(GpuAccount::Part part, Period period);
  void lose(Period period);

  const Arrival* arrival_;
  SimulationResult* result_;
  PermanentGang* permanent_;
  State state_ = State::kQueued;
  GpuAccount::Part start_part_ = GpuAccount::kStarting;
  std::int64_t run_, since_, start_left_;
  std::int64_t saved_ = 0, waited_ = 0, lost_ = 0;
  std::vector<Period> starts_, work_;  // These have passed since it last fell back to a checkpoint.
  std::vector<std::pair<std::int64_t, std::int64_t>>
      sizes_;  // Each has a time and a change of GPUs.
};

}  // namespace tessera::core
