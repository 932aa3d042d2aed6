// SPDX-License-Identifier: Apache-2.0
// Study: the simulations of several profiles on the same samples, and what `simulate` shows of
// them.
//
// The first profile is the baseline. Pure functions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "actors/engine/engine_start.h"
#include "app/simulate/paired.h"
#include "app/simulate/simulation_report.h"

namespace tessera::app {

/// The cluster at one time between the first and the last arrival.
struct Moment {
  std::int64_t time = 0;  // nanoseconds since the first arrival
  double gpu_use = 0;
  std::int64_t waiting_gpus = 0, startable16 = 0;
};

struct Trial {
  SimulationReport report;
  std::vector<core::Outlook> outlooks = {};  // These belong to the gangs that wait at the end.
  // For plots only.
  std::array<std::vector<std::int64_t>, core::kSizeClasses> waits = {};
  std::vector<Moment> moments = {};
};

/// By profile, then by sample. Each profile has the same number of samples.
using Study = std::vector<std::vector<Trial>>;

std::vector<Figures> figures_by_sample(const std::vector<Trial>& trials);
/// Returns the metrics of the tables. The training share is among them only if a gang has one.
std::vector<Metric> shown_metrics(const Study& study);

/// Without plots. `interrupted`: more samples were asked for.
output::Report study_summary(const Study& study, std::int64_t wall_nanoseconds, bool interrupted);

/// Waits are those of all samples. The plots over time show the first.
std::vector<output::Plot> study_plots(const Study& study);

}  // namespace tessera::app
