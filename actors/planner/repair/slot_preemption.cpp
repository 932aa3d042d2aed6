// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/slot_preemption.h"

#include "actors/planner/repair/slot_search.h"
#include "actors/slots/gang_rules.h"

namespace tessera::core {
namespace {

/// Returns the domains that the open slots cannot leave, or none if one of them is free to.
std::set<topology::DomainId> anchored_domains(const solver::Gang& gang, std::span<const Slot> slots,
                                              const Refit& refit,
                                              const topology::DomainTree& tree) {
  std::set<topology::DomainId> domains;
  const std::vector<SlotAnchor> anchors = anchors_of(gang, slots);
  for (std::size_t s = 0; s < slots.size(); ++s) {
    if (!slots[s].wanted) continue;
    const std::size_t p = slots[s].pod_set;
    if (anchors[s].host == Symbol() || !refit.choice().pod_sets[p].topology ||
        &refit.tree(p) != &tree)
      return {};
    const auto leaf = tree.find_host(anchors[s].host);
    const auto level = tree.topology().find_level(anchors[s].level.view());
    if (!leaf || !level) return {};
    domains.insert(tree.ancestor(tree.domain_of(*leaf), *level));
  }
  return domains;
}

/// The slots keep their quota, so they ask only for what their pods want beyond it.
Demand demand_of_slots(const PlanContext& context, const Preemptor& preemptor,
                       const Workload& workload, const Admission& held, const PlanQueue& queue) {
  const Refit refit(context, workload, held);
  const std::vector<Slot> slots = slots_of(held);
  PodSetDecisions open = refit.decided();
  for (PodSetDecision& each : open) {
    each.count = 0;
    each.usage = {};
  }
  bool needs_quota = false;
  for (const Slot& slot : slots) {
    if (!slot.wanted) continue;
    ++open[slot.pod_set].count;
    open[slot.pod_set].usage.add(excess_over(slot.wanted->quota, slot.charged->quota));
    needs_quota = needs_quota || exceeds(slot.wanted->quota, slot.charged->quota);
  }
  Demand demand = preemptor.demand_of(workload, queue, open);
  for (const auto& [column, amount] : demand.use) demand.contested.push_back(column);
  if (demand.view != nullptr && !needs_quota && !context.worlds->cluster().mixes_leaves())
    demand.domains = anchored_domains(workload.gang, slots, refit, demand.view->tree());
  return demand;
}

}  // namespace

std::optional<Preemption> preempt_for_slots(const PlanContext& context, Preemptor& preemptor,
                                            const Admitted& gang, Workload planned,
                                            const PlanQueue& queue) {
  planned.status.spares_others = false;  // That is about its growth. Its terms decide here.
  Demand demand = demand_of_slots(context, preemptor, planned, *gang.admission, queue);
  Admission moved;  // Each search for victims ends by placing the gang in their room.
  demand.place = [&](std::int64_t& steps) -> std::optional<PodSetDecisions> {
    steps += gang.admission->pods();
    SlotSearch search(context, gang);
    search.move_together(any_slot);
    if (!search.is_complete()) return std::nullopt;
    moved = search.moved();
    return Refit(context, planned, moved).decided();
  };
  std::optional<Preemption> found = preemptor.search_for_more(gang.gang, queue, demand);
  if (found) found->promise = std::make_shared<Promise>(Promise{std::move(moved), {}, true, true});
  return found;
}

}  // namespace tessera::core
