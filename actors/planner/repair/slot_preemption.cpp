// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/repair/slot_preemption.h"

#include "actors/planner/repair/slot_search.h"
#include "actors/slots/gang_rules.h"

namespace tessera::core {
namespace {

/// Returns the open slots by pod set, and by the domain that they cannot leave.
std::vector<WantedPods> wanted_pods(const solver::Gang& gang, std::span<const Slot> slots,
                                    const std::vector<WantedPods>& by_pod_set) {
  std::map<std::pair<std::size_t, std::optional<topology::DomainId>>, WantedPods> all;
  const std::vector<SlotAnchor> anchors = anchors_of(gang, slots);
  for (std::size_t s = 0; s < slots.size(); ++s) {
    if (!slots[s].wanted) continue;
    const auto own = std::find_if(by_pod_set.begin(), by_pod_set.end(), [&](const auto& each) {
      return each.pod_set == slots[s].pod_set;
    });
    if (own == by_pod_set.end()) continue;
    const topology::DomainTree& tree = own->view->tree();
    const auto leaf = anchors[s].host == Symbol() ? std::nullopt : tree.find_host(anchors[s].host);
    const auto level = tree.topology().find_level(anchors[s].level.view());
    WantedPods none{own->pod_set, 0, own->view};
    if (leaf && level) none.within = tree.ancestor(tree.domain_of(*leaf), *level);
    ++all.try_emplace({none.pod_set, none.within}, none).first->second.pods;
  }
  std::vector<WantedPods> wanted;
  wanted.reserve(all.size());
  for (const auto& [key, each] : all) wanted.push_back(each);
  return wanted;
}

/// Returns the domains that the `open` slots cannot leave, or none if one of them is free to.
std::set<topology::DomainId> anchored_domains(const Demand& demand, std::int64_t open) {
  std::set<topology::DomainId> domains;
  for (const WantedPods& each : demand.wanted) {
    if (!each.within || &each.view->tree() != &demand.view->tree()) return {};
    domains.insert(*each.within);
    open -= each.pods;
  }
  return open == 0 ? domains : std::set<topology::DomainId>();
}

/// The slots keep their quota, so they ask only for what their pods want beyond it.
Demand demand_of_slots(const PlanContext& context, const Preemptor& preemptor,
                       const Workload& workload, const Admitted& gang, const PlanQueue& queue) {
  const Admission& held = *gang.admission;
  const Refit refit(context, workload, held);
  const std::vector<Slot> slots = slots_of(held);
  PodSetDecisions open = refit.decided();
  for (PodSetDecision& each : open) {
    each.count = 0;
    each.usage = {};
  }
  bool needs_quota = false;
  std::int64_t open_slots = 0;
  for (const Slot& slot : slots) {
    if (!slot.wanted) continue;
    ++open_slots;
    ++open[slot.pod_set].count;
    open[slot.pod_set].usage.add(excess_over(slot.wanted->quota, slot.charged->quota));
    needs_quota = needs_quota || exceeds(slot.wanted->quota, slot.charged->quota);
  }
  Demand demand = preemptor.demand_of(workload, queue, open);
  for (const auto& [column, amount] : demand.use) demand.contested.push_back(column);
  demand.wanted = wanted_pods(workload.gang, slots, demand.wanted);
  demand.gpus = gang.gpus();  // The whole gang stands still without these pods.
  if (demand.view != nullptr && !needs_quota && !context.worlds->cluster().mixes_leaves())
    demand.domains = anchored_domains(demand, open_slots);
  return demand;
}

}  // namespace

std::optional<Preemption> preempt_for_slots(const PlanContext& context, Preemptor& preemptor,
                                            const Admitted& gang, Workload planned,
                                            const PlanQueue& queue) {
  planned.status.spares_others = false;  // That is about its growth. Its terms decide here.
  Demand demand = demand_of_slots(context, preemptor, planned, gang, queue);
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
