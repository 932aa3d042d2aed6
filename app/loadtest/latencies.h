// SPDX-License-Identifier: Apache-2.0
// Latencies: a histogram of seconds with bins that are 1 % wide, in constant memory. One owner.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

namespace tessera::app {

/// Returns the length of each point of a plot over that duration: a second, or a few.
inline std::int64_t period_of(std::int64_t duration) {
  constexpr std::int64_t kSecond = 1'000'000'000, kMostPeriods = 300;
  return kSecond * (1 + duration / kSecond / kMostPeriods);
}

class Latencies {
 public:
  Latencies();
  Latencies(Latencies&&) noexcept;
  Latencies& operator=(Latencies&&) noexcept;
  ~Latencies();

  void add(double seconds);
  /// By nearest rank, and at most 1 % too high. 100 gives the exact maximum. Nothing without
  /// values.
  std::optional<double> percentile(double percent) const;

 private:
  struct Bins;
  std::unique_ptr<Bins> bins_;
  std::int64_t count_ = 0;
  double most_ = 0;
};

}  // namespace tessera::app
