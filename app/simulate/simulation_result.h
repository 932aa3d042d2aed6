// SPDX-License-Identifier: Apache-2.0
// The values that go into a simulation, and those that come out of it.
#pragma once

#include <array>
#include <cmath>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "app/simulate/account.h"
#include "app/simulate/rack_meter.h"
#include "model/engine_counters.h"
#include "model/workload.h"

namespace tessera::core {

/// One gang of a trace; times in nanoseconds.
struct Arrival {
  std::shared_ptr<const Workload> workload;
  std::int64_t at = 0;
  std::int64_t run = INT64_MAX;  // INT64_MAX: for ever
  /// Time from its admission until all its pods are ready; then `run` begins. Nothing: they are
  /// ready at once, and the driver is not told.
  std::optional<std::int64_t> start = {};
  std::int64_t checkpoint = 0;        // run time between two checkpoints; 0: it has none
  bool recovers_from_memory = false;  // It loses no work to a failure that leaves it a pod.
  Resubmission resubmit = {};         // Only a gang without a run time has this.
};

/// The cluster before the first arrival. What runs there runs for ever.
struct ClusterGpus {
  std::int64_t usable = 0, in_use = 0;
};

/// Nearest-rank percentiles over `gangs` admitted gangs, in nanoseconds; all 0 without any.
struct Waits {
  std::int64_t gangs = 0;
  std::int64_t p50 = 0, p95 = 0, p99 = 0;
  std::int64_t mean = 0, max = 0;
};

/// By position in the trace; nothing: the gang has not started.
using StartTimes = std::vector<std::optional<std::int64_t>>;

/// Gangs of at most 8 GPUs, of 9 to 64, of more.
enum class SizeClass : std::uint8_t { kSmall, kMedium, kLarge };
inline constexpr std::size_t kSizeClasses = 3;

/// A gang without a run time. Times are nanoseconds.
struct PermanentGang {
  std::shared_ptr<const Workload> workload;
  std::int64_t arrival = 0, evictions = 0, replacements = 0, resubmissions = 0;
  /// These are the periods of its work that was not lost, in order, up to the last arrival.
  std::vector<std::pair<std::int64_t, std::int64_t>> work = {};

  /// Returns nothing if it arrives last.
  std::optional<double> training_share(std::int64_t last_arrival) const {
    if (last_arrival <= arrival) return std::nullopt;
    std::int64_t worked = 0;
    for (const auto& [begin, end] : work) worked += end - begin;
    return static_cast<double>(worked) / static_cast<double>(last_arrival - arrival);
  }
};

struct SimulationResult {
  std::int64_t gangs = 0, admitted = 0, finished = 0;
  std::int64_t evictions = 0;
  std::map<std::string, std::int64_t> evictions_by_reason;
  std::int64_t node_failures = 0, replacements = 0;
  std::map<std::size_t, PermanentGang> permanent;  // by position in the trace
  /// GPU time that did no lasting work: what a gang ran since its last checkpoint, and the
  /// time that a gang stood still for a lost node.
  double lost_gpu_seconds = 0;
  double goodput = 1;  // the share of the GPU time held by the trace's gangs that was not lost
  StartTimes starts;   // of the last admission
  std::vector<std::size_t> waiting;  // positions in the trace: hold nothing at the end, unfinished
  std::int64_t decisions = 0;        // admissions and refusals
  Waits waits;                       // from arrival to the last admission
  std::array<Waits, kSizeClasses> waits_by_size;
  /// A total wait is all the time in which a gang was queued or stalled.
  std::vector<std::int64_t> total_wait_of;  // This is parallel to `starts`.
  std::vector<double> gpu_hours_of;         // So is this. It counts until the last arrival.
  Waits total_waits;
  std::array<Waits, kSizeClasses> total_waits_by_size;
  std::map<std::int64_t, Waits, std::greater<>> total_waits_by_priority;
  GpuAccount account;
  std::optional<RackFigures> racks;
  /// From the first arrival to the last end of a gang, or, if none ended, the last instant.
  std::int64_t begin = 0, end = 0;
  /// GPU time held by the cluster's own workloads and by admitted gangs, over GPU time of the
  /// usable nodes, both from `begin` to `end`; 0 if there is none.
  double gpu_use = 0;
  double gpu_use_loaded = 0;            // the same from the first arrival to the last
  bool stopped = false;                 // by the observer; only the gangs that had arrived count
  std::array<std::uint8_t, 32> hash{};  // The caller of simulate() computes it.
  EngineCounters counters;
  /// If it is not empty, the simulation ended because these gangs only evicted each other.
  std::vector<std::shared_ptr<const Workload>> ring;

  std::int64_t lost_gpu_hours() const { return std::llround(lost_gpu_seconds / 3600); }
  std::int64_t displaced() const {
    const auto found =
        evictions_by_reason.find(std::string(preemption_name(PreemptionReason::kRepair)));
    return found == evictions_by_reason.end() ? 0 : found->second;
  }
  /// Returns the mean of the permanent gangs that have a share, or nothing if there is none.
  std::optional<double> training_share() const {
    double sum = 0, count = 0;
    for (const auto& [position, gang] : permanent) {
      const std::optional<double> share = gang.training_share(account.until);
      sum += share.value_or(0);
      count += share ? 1 : 0;
    }
    return count > 0 ? std::optional(sum / count) : std::nullopt;
  }
};

}  // namespace tessera::core
