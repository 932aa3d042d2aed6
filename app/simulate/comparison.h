// SPDX-License-Identifier: Apache-2.0
// What a cluster did with a trace, beside what a simulation did with it.
//
// Pure. Times are nanoseconds of the trace. Waits and order are those of the gangs that started in
// both. Use is taken over the same time for both: from the first arrival to the last observed
// event.
#pragma once

#include <string>
#include <vector>

#include "app/simulate/simulation.h"

namespace tessera::core {

struct Comparison {
  struct Side {
    Waits waits;
    double gpu_use = 0;
  };
  std::string not_comparable;  // why; then there are no figures
  Side observed = {}, simulated = {};
  /// Of the pairs of gangs that were observed to start one after the other, the share that the
  /// simulation does not swap. 1 without such pairs.
  double same_order = 1;
};

/// `observed`: when each gang of the trace started; nothing: it still waited.
Comparison compare(const std::vector<Arrival>& trace, const StartTimes& observed,
                   const StartTimes& simulated, const ClusterGpus& cluster);

}  // namespace tessera::core
