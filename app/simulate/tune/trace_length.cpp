// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/tune/trace_length.h"

#include <algorithm>
#include <cmath>

#include "ingest/tables/trace_options.h"

namespace tessera::app {
namespace {

/// A margin shrinks with the root of the number of gangs.
double growth_to_show_gain(const RaceResult& result) {
  constexpr double kLeastGain = 0.02;  // A smaller one is not worth a longer trace.
  if (!result.held_back || !result.held_back->broken.empty()) return 0;
  const Paired& aim = result.held_back->objective;
  if (aim.verdict != Verdict::kNoise || -aim.loss() < kLeastGain) return 0;
  return std::pow(aim.margin.value_or(0) / aim.loss(), 2);
}

std::int64_t rounded_up_to_two_digits(double number) {
  const double unit =
      std::pow(10, std::max(0.0, std::floor(std::log10(std::max(1.0, number))) - 1));
  return std::llround(std::ceil(number / unit) * unit);
}

}  // namespace

std::int64_t gangs_needed(std::span<const ingest::TraceEntry> trace, const core::Inventory& cluster,
                          const RacePlan& plan, const RaceResult& result) {
  constexpr double kLeastOfSize = 20;  // With fewer, the p95 of a sample is its maximum.
  const ingest::RowCluster racks(cluster);
  ingest::LoadMeter meter(racks);
  const std::size_t size = plan.objective.metric.size;
  double of_size = 0;
  for (const ingest::TraceEntry& each : trace) {
    const std::int64_t gpus = each.workload->total_gpus();
    if (each.run != ingest::kRunsForEver) meter.add(each.arrival, each.run, gpus);
    if (size == kAllSizes || size == static_cast<std::size_t>(core::size_class(gpus))) ++of_size;
  }
  const auto gangs = static_cast<double>(trace.size());
  const double in_sample = std::max(static_cast<double>(meter.gangs_to_fill(std::nullopt)),
                                    of_size > 0 ? kLeastOfSize * gangs / of_size : 0);
  const double needed =
      std::max(in_sample * static_cast<double>(plan.samples), gangs * growth_to_show_gain(result));
  return needed > gangs ? rounded_up_to_two_digits(needed) : std::ssize(trace);
}

}  // namespace tessera::app
