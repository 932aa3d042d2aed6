// SPDX-License-Identifier: Apache-2.0
// Start here. Race: finds the best candidate on the training samples, and judges it on the others.
//
// All candidates run on three samples. Before each further sample, those that are worse than the
// leader drop out, and they return if that leader breaks a constraint later. Only the winner and
// the baseline see the held-back samples, so the choice among many candidates cannot bias the
// verdict. The outcome depends on the figures alone.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "app/simulate/tune/objective.h"
#include "config/profile.h"

namespace tessera::app {

struct RacePlan {
  config::Profile baseline;
  std::vector<config::Profile> candidates = {};  // all different
  Objective objective = {};
  std::size_t samples = 12, held_back = 6;
  bool may_preempt = true;                   // Without preemption, patience has no effect.
  std::optional<config::Profile> peer = {};  // It runs on the held-back samples, for comparison.

  std::size_t training() const { return samples - held_back; }
  /// Returns the first profile that must decide as this candidate does. The two share their
  /// simulations.
  const config::Profile* first_alike(const config::Profile& profile) const;
};

/// One simulation.
struct Cell {
  const config::Profile* profile;
  std::size_t sample;
};

/// Every simulation that a race may need, each once, in a fixed order.
std::vector<Cell> all_cells(const RacePlan& plan);

struct RacePorts {
  /// The figures of each cell. Nothing: the work was interrupted. `later`: at most so many
  /// simulations follow.
  std::function<std::optional<std::vector<Figures>>(const std::vector<Cell>&, std::size_t later)>
      simulate;
  /// False if there is no time for so many more simulations. Empty: all candidates run.
  std::function<bool(std::size_t)> affords = {};
  std::size_t at_once = 1;  // candidates that enter together
};

struct Standing {
  const config::Profile* profile;
  std::size_t changes = 0;  // keys in which it differs from the baseline
  Paired objective = {}, use = {};
  std::vector<std::string> broken = {};  // constraints
  std::vector<Paired> missed = {};       // These are their metrics, in the same order.
  const config::Profile* dropped_by = nullptr;
  bool front = false;  // no other candidate beats it in both objective and use
};

struct RaceResult {
  std::vector<Standing> candidates;  // the best first, if there is one
  bool has_best = false;
  std::optional<Standing> held_back = {};
  std::vector<Paired> costs = {};  // The best candidate is worse in these on the held-back samples.
  /// These compare the objective with that of the peer, on the held-back samples.
  std::optional<Paired> baseline_to_peer = {}, best_to_peer = {};
  bool interrupted = false;
  std::int64_t never_start = 0;  // gangs under the baseline, in the samples that it ran

  bool recommended() const {
    return held_back && held_back->objective.verdict == Verdict::kBetter &&
           held_back->broken.empty();
  }
};

/// The result points into `plan`.
RaceResult race(const RacePlan& plan, const RacePorts& ports);

}  // namespace tessera::app
