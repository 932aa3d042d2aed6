// SPDX-License-Identifier: Apache-2.0
// Runs simulations: one, and many at once with their progress.
//
// Simulations share only their input, which nobody changes, so no result depends on how many run
// at once. They stop at an Interruption.
#pragma once

#include <atomic>
#include <functional>
#include <span>

#include "actors/engine/engine_start.h"
#include "app/console/terminal.h"
#include "app/session.h"
#include "app/simulate/study.h"

namespace tessera::app {

struct TrialOptions {
  bool hashes = false;  // sets the decision hash
  core::SimulationObserver* listener = nullptr;
  bool keeps_waits = false;
  bool keeps_moments = false;  // needs an engine without actors
  /// Is told the share that is done.
  std::function<void(double)> reach = {};
};

/// `start` is of the session. The planner is free again afterwards.
Trial run_trial(const Session& session, const core::EngineStart& start,
                std::span<const ingest::TraceEntry> trace, const TrialOptions& options);

/// The session under that profile, for a simulation that uses only its own thread.
Session in_one_thread(const Session& session, const config::Profile& profile);

class Workers {
 public:
  using Task = std::function<void(std::size_t number, const std::function<void(double)>& reach)>;

  /// `jobs`: 0 for as many as there are cores.
  Workers(int jobs, const Messages& messages);

  std::size_t jobs() const { return jobs_; }
  /// Runs tasks 0 to `count` - 1, unless an Interruption comes. The time left also counts `later`
  /// tasks. Throws what a task threw.
  void run(std::size_t count, std::size_t later, const Task& task);

 private:
  std::size_t jobs_;
  Progress progress_;
  std::atomic<double> done_ = 0;  // tasks, with the done parts of those that run
};

}  // namespace tessera::app
