// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/rack_meter.h"

#include <utility>

namespace tessera::core {

void RackMeter::book(Gang& gang, std::int64_t now) {
  const std::int64_t since = std::exchange(gang.since, now);
  if (!gang.racks.is_known()) return;
  const double gpu_time = static_cast<double>(gang.gpus) * static_cast<double>(now - since);
  gpu_time_ += gpu_time;
  weighted_ratios_ += gpu_time * gang.racks.ratio();
}

void RackMeter::place(std::size_t gang, RackCount racks, std::int64_t now) {
  book(gangs_[gang], now);
  gangs_[gang].racks = racks;
}

void RackMeter::resize(std::size_t gang, std::int64_t more_gpus, std::int64_t now) {
  book(gangs_[gang], now);
  gangs_[gang].gpus += more_gpus;
}

std::optional<RackFigures> RackMeter::figures(std::int64_t now) {
  double counted = 0, with_fewest = 0;
  for (Gang& gang : gangs_) {
    book(gang, now);
    counted += gang.racks.is_known() ? 1 : 0;
    with_fewest += gang.racks.is_known() && gang.racks.used == gang.racks.fewest ? 1 : 0;
  }
  if (gpu_time_ == 0 || counted == 0) return std::nullopt;
  return RackFigures{weighted_ratios_ / gpu_time_, with_fewest / counted};
}

}  // namespace tessera::core
