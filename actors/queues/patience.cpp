// SPDX-License-Identifier: Apache-2.0
#include "actors/queues/patience.h"

#include <algorithm>
#include <cmath>

#include "model/admitted.h"

namespace tessera::core {
namespace {

constexpr double kNanosecondsPerSecond = 1e9;

}  // namespace

double Patience::cost(std::int64_t queued_since) const {
  double sum = 0;
  for (const Victim& each : victims) {
    const bool came_later = each.admitted_at != INT64_MAX && each.admitted_at >= queued_since;
    if (came_later) continue;
    const std::int64_t lost = topology::saturating_add(
        time_at_risk(each.admitted_at, each.checkpoint_interval, queued_since), restart_time);
    sum += static_cast<double>(lost) / kNanosecondsPerSecond * static_cast<double>(each.gpus);
  }
  return sum;
}

std::int64_t Patience::end(std::int64_t queued_since) const {
  const double seconds = cost(queued_since) * std::min(1.0, lacks / lacked) *
                         static_cast<double>(percent) / (100 * std::max(1.0, preemptor_gpus));
  const double wait =
      std::min(std::ceil(seconds) * kNanosecondsPerSecond, static_cast<double>(longest));
  return topology::saturating_add(queued_since, std::llround(wait));
}

}  // namespace tessera::core
