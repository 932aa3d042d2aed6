// SPDX-License-Identifier: Apache-2.0
#include "actors/engine/rehearsal.h"

#include <algorithm>

#include "actors/planner/evaluation/sharing.h"
#include "actors/planner/policies/use_order.h"

namespace tessera::core {
namespace {

/// Plans these gangs, and ends them all again. Returns for each whether it was admitted.
std::vector<bool> try_admissions(LocalEngine& engine, std::vector<Input> submits) {
  engine.submit(std::move(submits));
  const auto records = engine.settle();
  const Cycle::Look state = engine.cycle().look();
  std::vector<Input> ends;
  std::vector<bool> starts;
  for (const auto& record : records) {
    for (const Submitted& each : record->submitted()) {
      ends.emplace_back(Finish{each.gang});
      starts.push_back(state.gangs.find(each.gang)->live() &&
                       !state.preemptions.evicting.contains(each.gang));
    }
  }
  engine.submit(std::move(ends));
  engine.settle();
  return starts;
}

}  // namespace

Inventory with_admissions(Inventory inventory, const PlanContext& context,
                          const Positions& positions) {
  for (const auto& [gang, held] : context.worlds->live()) {
    WorkloadStatus& status = inventory.workloads[positions.at(gang)].status;
    if (!status.admission) status.admitted_at = context.options->now;
    status.admission = *held.admission;
    status.quota_reserved = true;
  }
  return inventory;
}

InventoryChanges changes_of(const Scenario& scenario, const LiveInventory& live) {
  InventoryChanges changes{{}, {}, scenario.nodes};
  for (const std::string& key : scenario.finished) changes.workloads[key].reset();
  const PodList& pods = live.inventory()->pods;
  for (const std::size_t pod : live.pods_near(changes))
    changes.pods[{pods[pod].namespace_name, pods[pod].name}].reset();
  for (const auto& key : scenario.pods) changes.pods[key].reset();
  return changes;
}

/// A search for victims costs as much as planning one gang for every 200 that run.
std::size_t most_rehearsed(const PlanContext& context) {
  constexpr std::size_t kMostPlanned = 10'000, kRunningForOnePlanned = 200;
  const bool has_searches = std::ranges::any_of(
      context.definitions->queues,
      [](const PlanQueue* each) { return each->preemption.any() || each->is_kai; });
  return kMostPlanned /
         (1 + (has_searches ? context.worlds->live().size() / kRunningForOnePlanned : 0));
}

bool starts_beside(LocalEngine& engine, const Submit& gang, std::span<const Submit> others) {
  const PlanContext& context = engine.planner().context();
  const Entrant own = entrant_of(context, {0, gang.workload.get()});
  // Where queues take turns, the order also depends on which refused gangs a server tries again.
  const bool takes_turns = context.options->profile.rounds == config::Rounds::kKueue ||
                           Sharing(*context.options, *own.queue).any();
  std::vector<Input> all{gang}, contenders;
  for (const Submit& other : others) {
    all.emplace_back(other);
    if (!takes_turns) continue;
    const Entrant rival = entrant_of(context, {0, other.workload.get()});
    if (rival.queue != own.queue || rival.lane != own.lane) contenders.emplace_back(other);
  }
  if (!try_admissions(engine, std::move(all)).at(0)) return false;
  const std::vector<bool> starts = try_admissions(engine, std::move(contenders));
  return std::count(starts.begin(), starts.end(), true) == 0;
}

}  // namespace tessera::core
