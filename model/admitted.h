// SPDX-License-Identifier: Apache-2.0
// Admitted: a workload that was admitted, or that grew, described by names, so that it stays valid
// when trees change. A value; what it points to is shared and never changes.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "model/gang_id.h"
#include "model/rack_count.h"
#include "model/workload.h"

namespace tessera::core {

/// As Admitted::time_at_risk().
inline std::int64_t time_at_risk(std::int64_t since, std::int64_t checkpoint_interval,
                                 std::int64_t now) {
  return since >= now ? 0
                      : smaller_limit(topology::saturating_sub(now, since), checkpoint_interval);
}

struct Admitted {
  GangId gang{};
  std::shared_ptr<const Workload> workload;
  std::shared_ptr<const Admission> admission;
  std::vector<std::string> waits_for_checks;
  /// The gang held something already: `admission` says only what it got besides (grown.h).
  bool grows = false;
  std::int64_t since = INT64_MAX;  // when it was admitted, in nanoseconds; INT64_MAX: unknown
  RackCount racks = {};            // This counts all its pods. Only a plan sets it.

  /// Returns the run time that an eviction at `now` would lose at most. It is 0 if a time is
  /// unknown.
  std::int64_t time_at_risk(std::int64_t now) const {
    return core::time_at_risk(since, workload->checkpoint_interval, now);
  }

  std::int64_t gpus() const {
    std::int64_t sum = 0;
    for (const PodSetAssignment& held : admission->pod_sets) {
      for (const solver::PodSet& each : workload->gang.pod_sets) {
        if (each.name != held.name) continue;
        const std::int64_t per_pod = each.request.get(topology::gpu_resource());
        sum = topology::saturating_add(sum, topology::saturating_mul(per_pod, held.count));
      }
    }
    return sum;
  }
};

}  // namespace tessera::core
