// SPDX-License-Identifier: Apache-2.0
// The account divides all GPU time of a simulation into nine parts (docs/guide/simulation.md).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>

namespace tessera::core {

struct GpuAccount {
  enum Part : std::uint8_t {
    kUseful,
    kStarting,
    kLostToPreemption,
    kLostToFailures,
    kStalled,
    kDown,
    kIdleFragmented,
    kIdleTooFew,
    kIdleNoDemand,
    kParts,
  };
  static constexpr std::array<const char*, kParts> kKeys = {
      "useful", "starting",       "lostToPreemption", "lostToFailures", "stalled",
      "down",   "idleFragmented", "idleTooFew",       "idleNoDemand"};
  static constexpr std::array<const char*, kParts> kWords = {"useful",     "starting", "preempted",
                                                             "failures",   "stalled",  "down",
                                                             "fragmented", "too few",  "no demand"};

  std::int64_t until = 0;  // Later times do not count. Times are nanoseconds.
  std::array<double, kParts> hours = {};

  void book(Part part, std::int64_t begin, std::int64_t end, std::int64_t gpus) {
    end = std::min(end, until);
    if (end > begin)
      hours.at(part) += static_cast<double>(end - begin) / 3600e9 * static_cast<double>(gpus);
  }
  double total() const { return std::accumulate(hours.begin(), hours.end(), 0.0); }
  double share(std::size_t part) const { return total() > 0 ? hours.at(part) / total() : 0; }
};

}  // namespace tessera::core
