// SPDX-License-Identifier: Apache-2.0
#include "app/simulate/queue_figures.h"

#include <map>
#include <set>

#include "actors/fair_use/accounts.h"
#include "app/simulate/simulation.h"

namespace tessera::app {

std::vector<QueueFigures> figures_by_queue(const core::Definitions& definitions,
                                           const std::vector<core::Arrival>& trace,
                                           const core::SimulationResult& result) {
  using core::AccountId;
  struct Sum {
    double gpu_hours = 0;
    std::vector<std::int64_t> waits;
    bool is_leaf = false;
  };
  const std::vector<core::Account> accounts = core::accounts_of(definitions);
  std::map<AccountId, Sum> sums;
  std::set<AccountId> lowest;
  for (std::size_t i = 0; i < result.starts.size(); ++i) {
    const core::PlanQueue* queue = definitions.directory.enter(*trace[i].workload).queue;
    if (queue == nullptr) continue;
    const std::uint32_t local = definitions.directory.local_queue(*trace[i].workload, *queue);
    lowest.insert(core::account_of(definitions, *queue, queue->shares_by_use ? local : 0));
    const AccountId own = core::account_of(definitions, *queue, local);
    for (AccountId id = own; id != core::kNoAccount; id = accounts[id].parent) {
      if (id == own) sums[id].is_leaf = true;
      sums[id].gpu_hours += result.gpu_hours_of[i];
      if (result.starts[i]) sums[id].waits.push_back(result.total_wait_of[i]);
    }
  }
  std::map<AccountId, double> weight_below;
  for (const auto& [id, sum] : sums)
    weight_below[accounts[id].parent] += static_cast<double>(accounts[id].weight);
  std::vector<QueueFigures> all;
  for (auto& [id, sum] : sums) {
    all.push_back({accounts[id].name, sum.gpu_hours, core::percentiles(std::move(sum.waits))});
    all.back().is_leaf = sum.is_leaf;
    if (!lowest.contains(id)) continue;
    double& share = all.back().weight_share.emplace(1);
    for (AccountId at = id; at != core::kNoAccount; at = accounts[at].parent)
      share *= static_cast<double>(accounts[at].weight) /
               std::max(1.0, weight_below[accounts[at].parent]);
  }
  return all;
}

}  // namespace tessera::app
