// SPDX-License-Identifier: Apache-2.0
// Paired: how a profile differs from a baseline on the same samples, with a 95 % interval.
//
// Pure. docs/guide/tuning.md explains the method.
#pragma once

#include <array>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <span>
#include <string>

#include "app/simulate/simulation.h"

namespace tessera::app {

inline constexpr std::size_t kAllSizes = core::kSizeClasses;
/// With fewer samples there is no interval.
inline constexpr std::size_t kLeastSamples = 3;

/// What comparisons use of one simulation.
struct Figures {
  std::array<core::Waits, kAllSizes + 1> waits = {};  // by size class, then of all gangs
  double gpu_use_loaded = 0;
  std::int64_t left_waiting = 0;
  std::array<core::Waits, kAllSizes + 1> total_waits = {};
  double useful_share = 0;
  // These are negative if no gang has one.
  double training_share = -1, rack_ratio = -1, fewest_racks_share = -1;
};

Figures figures_of(const core::SimulationResult& result);

struct Metric {
  enum class Kind : std::uint8_t {
    kWait,
    kGpuUse,
    kTotalWait,
    kUsefulShare,
    kTrainingShare,
    kRackRatio,
    kFewestRacksShare
  };
  static constexpr std::array kKeys = {"waitSeconds",     "gpuUseLoaded",  "totalWaitSeconds",
                                       "usefulShare",     "trainingShare", "rackRatio",
                                       "fewestRacksShare"};

  /// A figure of the waits. If it is null, the metric is a share or the rack ratio.
  std::int64_t core::Waits::*wait = nullptr;
  std::size_t size = kAllSizes;
  bool maximise = wait == nullptr;
  Kind kind = wait == nullptr ? Kind::kGpuUse : Kind::kWait;

  /// Returns a metric that is no wait, with its usual direction.
  static Metric of_kind(Kind kind) { return {.maximise = kind != Kind::kRackRatio, .kind = kind}; }
  /// Shares are compared by their difference, and the other metrics by their quotient.
  bool is_share() const { return wait == nullptr && kind != Kind::kRackRatio; }
  /// "totalWaitSeconds"
  const char* key() const { return kKeys.at(static_cast<std::size_t>(kind)); }
  /// Returns seconds or a share, or nothing if the simulation had no such gang.
  std::optional<double> of(const Figures& figures) const;
  /// "p95 wait of gangs of >64 GPUs"
  std::string name() const;
  /// Returns the words for a sentence, such as "the p95 wait of large gangs".
  std::string plain_name() const;
  /// "1h31m", "82.3 %"
  std::string value_text(double value) const;
};

enum class Verdict : std::uint8_t { kBetter, kWorse, kNoise };
const char* verdict_name(Verdict verdict);

struct Paired {
  Metric metric;
  std::size_t samples = 0;        // those in which both profiles have the metric
  double ours = 0, baseline = 0;  // means of the metric
  /// The mean difference: of shares, and otherwise of logarithms.
  double difference = 0;
  std::optional<double> margin = {};  // half the width of its interval
  bool strands = false;               // more gangs wait for ever than under the baseline
  Verdict verdict = Verdict::kNoise;

  /// Below 0 if the mean is better than that of the baseline.
  double loss() const { return metric.maximise ? -difference : difference; }
  /// The difference for a share, and otherwise the quotient minus 1.
  double change() const;
  /// "-50 % [-56, -43]", or points for use.
  std::string change_text() const;
  /// Returns a predicate such as "shortens the p95 wait of large gangs by 46 %".
  std::string effect_text() const;
  /// The verdict, and for noise the smallest change that the samples could have shown.
  std::string verdict_text() const;
  nlohmann::ordered_json json(const std::string& profile,
                              const std::string& baseline_profile) const;
};

/// Both have the same samples in the same order.
Paired pair_up(const Metric& metric, std::span<const Figures> ours,
               std::span<const Figures> baseline);

}  // namespace tessera::app
