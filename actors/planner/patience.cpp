// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/patience.h"

#include <algorithm>
#include <cmath>

#include "actors/preemption/new_admissions.h"

namespace tessera::core {

Patience patience_of(const PlanContext& context, const Workload& workload,
                     const Preemption& found) {
  constexpr double kSecond = 1e9;
  const config::Profile& profile = context.options->profile;
  Patience out{.longest = std::min(profile.max_patience, workload.max_patience)};
  for (const Victim& each : found.victims) {
    if (each.already || each.shed) continue;
    const std::int64_t lost =
        topology::saturating_add(each.held.time_at_risk(context.time()), profile.restart_time);
    out.cost += static_cast<double>(lost) / kSecond * static_cast<double>(each.held.gpus());
  }
  double gpus = 0;
  for (std::size_t p = 0; p < found.pod_sets.size(); ++p)
    gpus += static_cast<double>(found.pod_sets[p].count) *
            static_cast<double>(workload.gang.pod_sets[p].request.get(topology::gpu_resource()));
  const double seconds =
      out.cost * static_cast<double>(profile.patience_percent) / (100 * std::max(1.0, gpus));
  out.wait = std::llround(std::min(std::ceil(seconds) * kSecond, static_cast<double>(out.longest)));
  return out;
}

std::int64_t open_patience(const PlanContext& context, const WindowItem& gang, Preemption found) {
  const bool knows_time = context.now != INT64_MIN && context.options->now != 0;
  if (!knows_time || context.options->profile.max_patience == 0) return 0;
  if (context.new_admissions != nullptr) context.new_admissions->withdraw(found);
  const std::int64_t wait = patience_of(context, *gang.workload, found).wait;
  return gang.has_waited(wait, context.time()) ? 0 : wait;
}

}  // namespace tessera::core
