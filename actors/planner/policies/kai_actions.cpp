// SPDX-License-Identifier: Apache-2.0
// The part of Preemptor for the gangs of KAI Queues.
#include "actors/planner/evaluation/allowed_domains.h"
#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/policies/preemptor.h"
#include "actors/preemption/promises_aside.h"

namespace tessera::core {

/// The actions are tried in KAI's order.
Preemption Preemptor::search_kai(const Demand& demand) {
  const Workload& workload = *demand.workload;
  const std::int64_t allowed_at =
      topology::saturating_add(workload.created, workload.preemption_delay);
  if (workload.preemption_delay > 0 && allowed_at > context_.now) {
    retry_at_ = std::min(retry_at_, allowed_at);
    return {};
  }
  books().open_locks(workload.gang);
  for (const config::KaiAction action :
       {config::kConsolidate, config::kReclaim, config::kPreempt}) {
    if ((context_.options->profile.kai_actions & action) == 0) continue;
    std::optional<PromisesAside> aside;
    if (context_.options->profile.hold && action == config::kReclaim)
      aside.emplace(books(), demand.queue);
    std::map<GangId, Admission> moves;  // of the last set that was accepted
    const auto places_all = [&](const Candidates& victims) {
      std::vector<Admission> places;
      if (!place_again(demand, victims, places)) return false;
      for (std::size_t i = 0; i < victims.size(); ++i)
        moves[victims[i]->holder->admitted.gang] = std::move(places[i]);
      return true;
    };
    const auto rules = [&](const Contest& contest) {
      return kai_rules(contest, {action, &guarantees_.shares(), places_all, &retry_at_});
    };
    Preemption found = choose(demand, rules, action != config::kConsolidate && may_shrink());
    for (Victim& victim : found.victims) {
      if (const auto move = moves.find(victim.held.gang); move != moves.end())
        victim.promise = std::make_shared<Promise>(Promise{move->second, {}});
    }
    if (!found.victims.empty()) return found;
  }
  return {};
}

/// The victims are off the books. Each must get as many pods as it had.
bool Preemptor::place_again(const Demand& demand, const Candidates& victims,
                            std::vector<Admission>& places) {
  Trial trial(books());
  const auto take = [&](const Workload& workload, QuotaNode node, const PodSetDecisions& pod_sets) {
    Decision decision;
    decision.cluster_queue = books().ledger().name(node);
    decision.pod_sets = pod_sets;
    trial.book(books().held_of(workload, decision));
  };
  std::int64_t steps = 0;
  const std::optional<PodSetDecisions> own = demand.place(steps);
  if (own) take(*demand.workload, demand.queue, *own);
  for (std::size_t i = 0; own && i < victims.size(); ++i) {
    const Holder& holder = *victims[i]->holder;
    // The new places of the victims do not count as siblings yet.
    if (is_confined(context_, *holder.admitted.workload)) break;
    const PlanQueue& queue =
        *context_.definitions->queue_of_node[static_cast<std::size_t>(holder.queue)];
    const AsPlanned planned(*holder.admitted.workload, queue, context_);
    const Attempt attempt =
        planned->gang.is_tree()
            ? context_.planner->evaluate_whole(*planned, queue, books(), QuotaRule::kAvailable)
            : context_.planner->evaluate(*planned, queue, books(), QuotaRule::kAvailable);
    if (!attempt.placed) break;
    Admission admission = admission_for(*planned, queue, attempt.pod_sets);
    if (admission.pods() < holder.admitted.admission->pods()) break;
    places.push_back(std::move(admission));
    take(*planned, holder.queue, attempt.pod_sets);
  }
  return places.size() == victims.size();
}

}  // namespace tessera::core
