// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/trace_options.h"

#include <algorithm>
#include <cmath>

namespace tessera::ingest {

void TraceOptions::complete(TraceRow& row) const {
  constexpr std::int64_t kSecond = 1'000'000'000;
  row.start = row.start.value_or(start);
  row.checkpoint = row.checkpoint.value_or(checkpoint);
  if (row.limit_seconds > 0) row.limit_seconds += (*row.start + kSecond - 1) / kSecond;
}

std::int64_t Stretch::operator()(std::int64_t arrival) const {
  constexpr std::int64_t kMillisecond = 1'000'000;
  return first +
         kMillisecond * std::llround(static_cast<double>(arrival - first) * factor / kMillisecond);
}

void LoadMeter::add(std::int64_t arrival, std::int64_t run, std::int64_t gpus) {
  first_ = std::min(first_, arrival);
  last_ = std::max(last_, arrival);
  endless_ = endless_ || run == INT64_MAX;
  const double asked = static_cast<double>(run) * static_cast<double>(gpus);
  asked_ += asked;
  asked_by_run_ += asked * static_cast<double>(run);
  ++gangs_;
  if (gpus > cluster_.rack_trays * cluster_.tray_gpus) in_slices_ += asked;
}

Result<Stretch> LoadMeter::stretch_to(double load) const {
  constexpr double kCentury = 3.15576e18;
  const auto refuse = [](const std::string& why) {
    return fail(ErrorCode::kUsage, "--load cannot be reached: " + why);
  };
  if (cluster_.usable_gpus == 0) return refuse("the cluster has no usable GPU");
  if (endless_) return refuse("a gang of the trace runs forever");
  if (asked_ == 0) return refuse("the trace asks for no GPU time");
  if (last_ <= first_) return refuse("all gangs arrive at the same time");
  const double span = asked_ / static_cast<double>(cluster_.usable_gpus) / load;
  if (static_cast<double>(first_) + span > kCentury)
    return refuse("the trace would last more than 100 years on this cluster");
  return Stretch{first_, span / static_cast<double>(last_ - first_)};
}

/// The gangs arrive for three times the run time of the average GPU in use. The mean use of a
/// cluster that starts empty is then within a sixth of the load.
std::int64_t LoadMeter::gangs_to_fill(std::optional<double> load) const {
  constexpr double kRunTimes = 3, kMost = 1e12;
  if (endless_ || asked_ == 0 || last_ <= first_) return 0;
  const auto usable = static_cast<double>(cluster_.usable_gpus);
  const double in_use =
      std::min(usable, load ? *load * usable : asked_ / static_cast<double>(last_ - first_));
  const double span = kRunTimes * asked_by_run_ / asked_;
  return std::llround(std::min(kMost, span * in_use * static_cast<double>(gangs_) / asked_));
}

std::string LoadMeter::slice_note(double load) const {
  const double filled =
      static_cast<double>(cluster_.slice_trays()) / static_cast<double>(cluster_.rack_trays);
  if (cluster_.rack_label.empty() || filled == 1 || load * in_slices_ <= filled * asked_) return {};
  const auto percent = [](double share) { return std::to_string(std::lround(100 * share)) + " %"; };
  return "slices of " + std::to_string(cluster_.slice_trays()) + " fill only " + percent(filled) +
         " of a rack of " + std::to_string(cluster_.rack_trays) + ", but gangs in slices ask for " +
         percent(load * in_slices_ / asked_) + " of the cluster: their queue grows without end";
}

}  // namespace tessera::ingest
