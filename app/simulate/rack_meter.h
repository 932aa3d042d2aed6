// SPDX-License-Identifier: Apache-2.0
// RackMeter: the rack ratio of the gangs of several nodes in a simulation
// (docs/guide/simulation.md).
//
// A gang counts with the racks of its last admission or growth. Times are nanoseconds.
#pragma once

#include <optional>
#include <vector>

#include "model/rack_count.h"

namespace tessera::core {

struct RackFigures {
  double ratio = 1;         // This is the mean, weighted by GPU time.
  double fewest_share = 1;  // This share of the gangs has the fewest racks.
};

class RackMeter {
 public:
  explicit RackMeter(std::size_t gangs) : gangs_(gangs) {}

  /// A gang is known by its position in the trace.
  void place(std::size_t gang, RackCount racks, std::int64_t now);
  void resize(std::size_t gang, std::int64_t more_gpus, std::int64_t now);
  /// Returns nothing if no gang had several nodes.
  std::optional<RackFigures> figures(std::int64_t now);

 private:
  struct Gang {
    RackCount racks;
    std::int64_t gpus = 0, since = 0;
  };
  void book(Gang& gang, std::int64_t now);

  std::vector<Gang> gangs_;
  double gpu_time_ = 0, weighted_ratios_ = 0;
};

}  // namespace tessera::core
