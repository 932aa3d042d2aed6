// SPDX-License-Identifier: Apache-2.0
#include "ingest/slurm/plans.h"

#include <algorithm>

#include "ingest/slurm/sbatch.h"
#include "topology/nodes/planned_taint.h"

namespace tessera::ingest::slurm {

bool mark_planned_nodes(const Site& site, const Machines& machines) {
  std::vector<std::optional<std::int64_t>> starts(machines.all.size());
  for (const Job& job : site.jobs) {
    for (const Symbol host : job.planned_hosts) {
      const Machine* machine = machines.find(host);
      if (machine == nullptr) continue;
      std::optional<std::int64_t>& start = starts[machine->position];
      if (!start || job.planned_start < start) start = job.planned_start;
    }
  }
  bool any = false;
  for (const Machine& machine : machines.all) {
    const NodeState* state = machine.get(&NodeFacts::state);
    const std::optional<std::int64_t> start = starts[machine.position];
    // Slurm clears the flag while it plans, so the lists of the jobs count without it too.
    const bool is_planned = start || (state != nullptr && state->planned);
    const bool is_full = state != nullptr && state->load >= NodeState::Load::kFull;
    if (!is_planned || is_full) continue;
    machines.node(machine).taints.push_back(
        {Symbol(topology::kPlannedTaint), Symbol(std::to_string(start.value_or(0)))});
    any = true;
  }
  return any;
}

void tolerate_plans(const Job& job, std::optional<std::int64_t> now, core::Workload& workload) {
  // By default, Slurm plans every 30 seconds and in whole minutes.
  constexpr std::int64_t kMarginSeconds = 120;
  const auto tolerate = [&](topology::TolerationOperator op, std::int64_t seconds) {
    for (solver::PodSet& pods : workload.gang.pod_sets)
      pods.filter.tolerations.push_back({topology::AskedText(topology::kPlannedTaint),
                                         op,
                                         topology::AskedText(std::to_string(seconds)),
                                         {},
                                         {}});
  };
  // `compare` places running jobs again, and no plan keeps them away.
  if (!job.running.empty()) tolerate(topology::TolerationOperator::kGt, -1);
  if (job.planned_start) tolerate(topology::TolerationOperator::kEqual, *job.planned_start);
  const bool starts_now =
      workload.held_by.empty() &&
      std::none_of(workload.not_honoured.begin(), workload.not_honoured.end(), may_delay_start);
  if (starts_now && now && job.seconds > 0)
    tolerate(topology::TolerationOperator::kGt,
             *now / 1'000'000'000 + *job.seconds + kMarginSeconds);
}

}  // namespace tessera::ingest::slurm
