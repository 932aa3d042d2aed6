// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/patience.h"

#include <algorithm>

#include "actors/preemption/new_admissions.h"

namespace tessera::core {

Patience patience_of(const PlanContext& context, const Workload& workload,
                     const Preemption& found) {
  const config::Profile& profile = context.options->profile;
  Patience out{.restart_time = profile.restart_time,
               .percent = profile.patience_percent,
               .longest = std::min(profile.max_patience, workload.longest_patience())};
  for (const Victim& each : found.victims) {
    if (each.already || each.shed) continue;
    out.victims.push_back(
        {each.held.since, each.held.workload->checkpoint_interval, each.held.gpus()});
  }
  for (std::size_t p = 0; p < found.pod_sets.size(); ++p)
    out.preemptor_gpus +=
        static_cast<double>(found.pod_sets[p].count) *
        static_cast<double>(workload.gang.pod_sets[p].request.get(topology::gpu_resource()));
  return out;
}

std::shared_ptr<const Patience> open_patience(const PlanContext& context, const WindowItem& gang,
                                              Preemption found) {
  const bool knows_time = context.now != INT64_MIN && context.options->now != 0;
  if (!knows_time || context.options->profile.max_patience == 0) return nullptr;
  if (context.new_admissions != nullptr) context.new_admissions->withdraw(found);
  Patience patience = patience_of(context, *gang.workload, found);
  if (patience.end(gang.queued_since) <= context.time()) return nullptr;
  return std::make_shared<Patience>(std::move(patience));
}

}  // namespace tessera::core
