// SPDX-License-Identifier: Apache-2.0
// Sums the result of a simulation by queue and cohort.
#pragma once

#include <vector>

#include "actors/queues/definitions.h"
#include "app/simulate/simulation_result.h"
#include "model/use_ledger.h"

namespace tessera::app {

struct QueueFigures {
  core::AccountName account;
  double gpu_hours = 0;
  core::Waits total_waits = {};
  /// The weights along its path give it this part of all use. Only the lowest accounts that can
  /// compete have one.
  std::optional<double> weight_share = {};
  bool is_leaf = false;  // Gangs name this account themselves.
};

/// Returns the accounts at which a gang has arrived.
std::vector<QueueFigures> figures_by_queue(const core::Definitions& definitions,
                                           const std::vector<core::Arrival>& trace,
                                           const core::SimulationResult& result);

}  // namespace tessera::app
