// SPDX-License-Identifier: Apache-2.0
// Traces drawn from a mix, with Poisson arrivals.
//
// The seed alone decides what is drawn, since Boost's distributions are the same everywhere. Needs
// constant memory.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "app/simulate/mix.h"
#include "ingest/load/loaded.h"

namespace tessera::app {

/// The time limit of a gang: none, its run time, or 1 to 5 times that, rounded up to 15 minutes.
enum class Limits : std::uint8_t { kNone, kExact, kLoose };

struct TracePlan {
  std::int64_t gangs = 0;
  double load = 0.85;
  Limits limits = Limits::kLoose;
  std::uint64_t seed = 1;
};

/// Each call gives the next gang, without a limit. Arrivals begin at 0 and have no unit.
std::function<ingest::TraceRow()> gang_source(const Mix& mix, std::uint64_t seed);

/// Each call sets the limit of a row. The sizes and times of a trace do not depend on its limits.
std::function<void(ingest::TraceRow&)> limit_source(Limits limits, std::uint64_t seed);

struct FailurePlan {
  double rate = 0;                          // failures of one node in a day
  std::int64_t repair = 3'600'000'000'000;  // nanoseconds
};
using TakeFailure = std::function<void(const ingest::NodeFailure&)>;
/// Each call hands over the failures up to that time. They are a Poisson process over all nodes,
/// which outlive the source, and do not change what else is drawn.
using FailureSource = std::function<void(std::int64_t until)>;

FailureSource failure_source(std::span<const topology::NodeRecord> nodes, FailurePlan plan,
                             std::uint64_t seed, TakeFailure take);

/// The failures of a mix begin this long before its first arrival, so some nodes start down.
inline constexpr double kDaysOfEarlierFailures = 120;
/// A failure that has not ended by the time 0 is handed over as if it began then.
FailureSource failure_source(std::span<const topology::NodeRecord> nodes, const Mix& mix,
                             std::uint64_t seed, TakeFailure take);
/// Returns how many failures the source of a mix draws in the mean, up to that time.
double expected_failures(std::size_t nodes, const Mix& mix, std::int64_t until);

/// Returns a line of a trace, with its end.
std::string failure_line(const ingest::NodeFailure& failure);

inline constexpr std::int64_t kUsualGangs = 10'000;
/// Returns the size of a trace for which the user names none: kUsualGangs, or more if those do not
/// fill the cluster. It is the same for all seeds.
std::int64_t enough_gangs(const Mix& mix, const ingest::RowCluster& cluster, double load);

/// Hands over the rows by arrival, or fails before the first. The result is a note, or empty.
Result<std::string> generate_trace(const Mix& mix, const ingest::RowCluster& cluster,
                                   const TracePlan& plan,
                                   const std::function<void(const ingest::TraceRow&)>& take);

}  // namespace tessera::app
