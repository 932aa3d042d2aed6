// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/simulated_runs.h"

#include <utility>

namespace tessera::core {

void SimulatedRuns::arrive(std::size_t position, const std::shared_ptr<const Workload>& workload) {
  if (!uses_handovers(*workload, profile_)) return;
  protected_[position] = {workload};
  has_news_ = has_news_ || handovers_.has_untaken(*workload);
}

void SimulatedRuns::admit(std::size_t position) {
  if (const auto own = protected_.find(position); own != protected_.end())
    own->second.is_successor = false;
}

void SimulatedRuns::finish(std::size_t position, std::int64_t admitted_at, std::int64_t now) {
  const auto own = protected_.extract(position);
  if (!own || has_reached_limit(own.mapped().workload->limit, admitted_at, now)) return;
  handovers_.leave(*own.mapped().workload, now);
  has_news_ = true;
}

SimulatedRuns::Successors SimulatedRuns::hand_over(
    std::int64_t now, const std::function<std::optional<std::int64_t>(std::size_t)>& queued_since) {
  Successors successors;
  if (!std::exchange(has_news_, false)) return successors;
  std::vector<std::size_t> positions;
  std::vector<ProtectedWaiter> waiting;
  for (const auto& [position, member] : protected_) {
    const std::optional<std::int64_t> since = queued_since(position);
    if (!since) continue;
    positions.push_back(position);
    waiting.push_back({member.workload.get(), *since, member.is_successor});
  }
  handovers_.offer(waiting, profile_, now);
  for (std::size_t i = 0; i < waiting.size(); ++i) {
    if (!is_continued(waiting[i].offered)) continue;
    protected_.at(positions[i]).is_successor = true;
    const auto successor = std::make_shared<Workload>(*waiting[i].workload);
    successor->status.in_repair = true;
    successor->status.predecessor = waiting[i].offered;
    successors[positions[i]] = successor;
  }
  return successors;
}

}  // namespace tessera::core
