// SPDX-License-Identifier: Apache-2.0
#include "app/loadtest/latencies.h"

#include <algorithm>
#include <boost/histogram/axis/regular.hpp>
#include <cmath>
#include <vector>

namespace tessera::app {

struct Latencies::Bins {
  static constexpr int kCount = 2400;
  static constexpr double kLeast = 1e-6, kMost = 1e4;

  boost::histogram::axis::regular<double, boost::histogram::axis::transform::log> axis{
      kCount, kLeast, kMost};
  std::vector<std::int64_t> counts = std::vector<std::int64_t>(kCount);
};

Latencies::Latencies() : bins_(std::make_unique<Bins>()) {}
Latencies::Latencies(Latencies&&) noexcept = default;
Latencies& Latencies::operator=(Latencies&&) noexcept = default;
Latencies::~Latencies() = default;

void Latencies::add(double seconds) {
  const int bin =
      std::clamp(bins_->axis.index(std::max(seconds, Bins::kLeast)), 0, Bins::kCount - 1);
  ++bins_->counts[static_cast<std::size_t>(bin)];
  ++count_;
  most_ = std::max(most_, seconds);
}

std::optional<double> Latencies::percentile(double percent) const {
  if (count_ == 0) return std::nullopt;
  std::int64_t left = std::max<std::int64_t>(
      1, std::llround(std::ceil(static_cast<double>(count_) * percent / 100)));
  for (int bin = 0; bin + 1 < Bins::kCount; ++bin) {
    left -= bins_->counts[static_cast<std::size_t>(bin)];
    if (left <= 0) return std::min(most_, bins_->axis.value(bin + 1));
  }
  return most_;
}

}  // namespace tessera::app
