// SPDX-License-Identifier: Apache-2.0
// What `simulate` prints of a run: a JSON object for programs, a table for people.
//
// Pure functions. docs/guide/simulation.md defines the figures.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "app/simulate/comparison.h"
#include "app/simulate/queue_figures.h"
#include "output/html/report.h"

namespace tessera::app {

/// By core::SizeClass.
inline constexpr const char* kSizeNames[core::kSizeClasses] = {"<=8", "9-64", ">64"};

struct SimulationReport {
  std::string profile;
  std::int64_t nodes = 0, gpus = 0;  // usable nodes and their GPUs
  core::SimulationResult result;
  std::int64_t never = 0;  // of result.waiting: gangs that would not fit the empty, healthy cluster
  std::optional<core::Comparison> comparison;  // if the trace is a history
  std::int64_t wall_nanoseconds = 0;
  int errors = 0, warnings = 0;
  std::vector<QueueFigures> by_queue = {};
};

/// `kind: Simulation`; percentiles over no gang at all are null.
nlohmann::ordered_json simulation_tree(const SimulationReport& report);
std::string simulation_json(const SimulationReport& report);

/// Without plots.
output::Report simulation_summary(const SimulationReport& report);

}  // namespace tessera::app
