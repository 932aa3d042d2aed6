// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/growth.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/refit.h"
#include "actors/planner/evaluation/request_fault.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/growth_step.h"
#include "actors/planner/policies/patience.h"
#include "actors/slots/gang_rules.h"
#include "model/grown.h"
#include "model/wants_more.h"

namespace tessera::core {
namespace {

/// Returns false if no admission can name both the held and the added pods. That needs a topology
/// that ends with the last held level, or that begins with all held levels.
bool grows_in_place(const PlanContext& context, const Admission& held,
                    const std::vector<PodSetDecision>& added) {
  for (std::size_t p = 0; p < added.size() && p < held.pod_sets.size(); ++p) {
    const std::vector<Symbol>& levels = held.pod_sets[p].levels;
    if (held.pod_sets[p].count == 0 || added[p].placement.empty() || levels.empty()) continue;
    const FlavorId flavor = *find_flavor(context.definitions->flavors, added[p].topology_flavor);
    const solver::FlavorView& view = *context.worlds->cluster().view(flavor, added[p].open);
    std::vector<Symbol> now;
    for (const topology::TopologyLevel& each : view.tree().topology().levels)
      now.push_back(each.label);
    if (now.back() != levels.back() && !ends_above(levels, now)) return false;
  }
  return true;
}

/// The search does not see the pods that the admission has on nodes that are gone.
bool grows_too_far(const Workload& workload, const Admission& held,
                   const std::vector<PodSetDecision>& added) {
  for (std::size_t p = 0; p < added.size() && p < held.pod_sets.size(); ++p) {
    const std::int64_t room = workload.gang.pod_sets[p].count - held.pod_sets[p].count;
    if (added[p].count > std::max<std::int64_t>(0, room)) return true;
  }
  return false;
}

/// An admission that lists its pod sets in another order than the workload does not grow.
Attempt grow_flat(const PlanContext& context, const Workload& workload, const PlanQueue& queue,
                  const Admission& held) {
  const std::span<const Flavor> flavors = context.definitions->flavors;
  const Planner& planner = *context.planner;
  Attempt attempt;
  if (const auto broken = planner.pod_counts(workload).broken()) {
    attempt.rejections.push_back(remainder_fault(workload, queue, flavors, *broken));
    return attempt;
  }
  const std::vector<std::int64_t> counts = missing_pods(workload.gang, held);
  for (std::size_t p = 0; p < std::min(counts.size(), held.pod_sets.size()); ++p) {
    if (held.pod_sets[p].name != workload.gang.pod_sets[p].name) return attempt;
  }
  ClusterUsage& books = context.worlds->current();
  const FlavorProblem problem{&workload, counts, &queue, flavors, &books.ledger(), context.rule()};
  auto chosen = choose_flavors(problem, flavors_not_held(&held, flavors));
  if (auto* refusal = std::get_if<FlavorRefusal>(&chosen))
    return {false, {}, refusal->pod_set, std::move(refusal->rejections), refusal->uncovered};
  auto& choice = std::get<FlavorChoice>(chosen);
  Refit refit(context, workload, held);
  for (std::size_t p = 0; p < counts.size(); ++p) {
    refit.add(p, counts[p], choice.pod_sets[p]);
    choice.pod_sets[p].open = refit.choice().pod_sets[p].open;
  }
  refit.ignore_unrelated_hosts();
  solver::Answer answer = refit.search();
  if (auto* refusal = std::get_if<solver::Refusal>(&answer)) {
    attempt.failed_pod_set = refusal->pod_set;
    attempt.rejections.push_back(planner.rejection_of(std::move(*refusal), refit.choice()));
    return attempt;
  }
  attempt.placed = true;
  attempt.pod_sets = planner.decide(counts, choice, std::get<solver::Placement>(std::move(answer)),
                                    books.cluster());
  return attempt;
}

/// Ties the wanted pods to the lowest required domain that they share with pods that the gang
/// holds.
void tie_to_held_pods(const Held& held, Demand& demand) {
  const auto rules = shared_domains(demand.workload->gang);
  for (WantedPods& wanted : demand.wanted) {
    const topology::DomainTree& tree = wanted.view->tree();
    for (const SharedDomain& rule : rules[wanted.pod_set]) {
      const auto level = tree.topology().find_level(rule.level.view());
      if (wanted.within || !level || rule.size != INT64_MAX) continue;
      const auto is_same = [&](const SharedDomain& other) { return other.owner == rule.owner; };
      const auto shares = std::find_if(held.pods.begin(), held.pods.end(), [&](const auto& part) {
        const std::vector<SharedDomain>& own = rules[held.pod_set_of(part)];
        return wanted.view->leaf_of(part.cell) != UINT32_MAX &&
               std::any_of(own.begin(), own.end(), is_same);
      });
      if (shares == held.pods.end()) continue;
      const topology::LeafId leaf{wanted.view->leaf_of(shares->cell)};
      wanted.within = tree.ancestor(tree.domain_of(leaf), *level);
    }
  }
}

/// Searches on the books as they will be when all victims so far are gone.
std::optional<Preemption> preempt_to_grow(const PlanContext& context, Preemptor& preemptor,
                                          const Admitted& gang, const PlanQueue& queue) {
  const Workload& workload = *gang.workload;
  ClusterUsage& books = context.worlds->current();
  const std::span<const Flavor> flavors = context.definitions->flavors;
  const auto step = smallest_growth(workload.gang, *gang.admission);
  if (!step) return std::nullopt;
  const std::vector<std::int64_t>& counts = *step;
  const auto chosen =
      choose_flavors({&workload, counts, &queue, flavors, &books.ledger(), QuotaRule::kMaximum},
                     flavors_not_held(gang.admission.get(), flavors));
  const auto* choice = std::get_if<FlavorChoice>(&chosen);
  if (choice == nullptr) return std::nullopt;
  Demand demand = preemptor.demand_of(
      workload, queue,
      context.planner->decide(
          counts, *choice, {std::vector<solver::PodSetPlacement>(counts.size())}, books.cluster()));
  for (const auto& [column, amount] : demand.use) demand.contested.push_back(column);
  tie_to_held_pods(books.held().at(gang.gang), demand);
  demand.place = [&](std::int64_t& steps) -> std::optional<PodSetDecisions> {
    steps += std::ssize(context.worlds->nodes());  // Growth is posed over all hosts.
    Attempt attempt = allowed_growth(context, preemptor, gang, queue);
    return attempt.placed ? std::optional(std::move(attempt.pod_sets)) : std::nullopt;
  };
  return preemptor.search_for_more(gang.gang, queue, demand);
}

/// Returns the refusal of the flavors if there is no quota for the smallest growth, and otherwise
/// only a reason.
RefusedWorkload growth_obstacle(const PlanContext& context, Preemptor& preemptor,
                                const Admitted& gang, const PlanQueue& queue) {
  RefusedWorkload why;
  const auto step = smallest_growth(gang.workload->gang, *gang.admission);
  why.reason = step ? Reason::kTopologyFit : Reason::kMinMembers;
  if (!step) return why;
  const std::span<const Flavor> flavors = context.definitions->flavors;
  Ledger& ledger = context.worlds->current().scratch_ledger();
  ledger.set_ceiling(preemptor.guarantees().left(*gang.workload, queue));
  auto chosen =
      choose_flavors({gang.workload.get(), *step, &queue, flavors, &ledger, context.rule()},
                     flavors_not_held(gang.admission.get(), flavors));
  ledger.set_ceiling({});
  if (auto* refusal = std::get_if<FlavorRefusal>(&chosen)) {
    why.reason = Reason::kNone;
    why.attempt = {false, {}, refusal->pod_set, std::move(refusal->rejections), refusal->uncovered};
  }
  return why;
}

}  // namespace

Attempt evaluate_growth(const PlanContext& context, const Workload& workload,
                        const PlanQueue& queue, const Admission& held) {
  const AsPlanned planned(workload, queue, context, held, AsPlanned::For::kGrowth);
  if (!workload.gang.is_tree()) return grow_flat(context, *planned, queue, held);
  Allowance unlimited;  // the search for a gang tree has a limit of its own
  return context.planner->grow(*planned, queue, context.worlds->current(), held, context.rule(),
                               unlimited);
}

Attempt allowed_growth(const PlanContext& context, Preemptor& preemptor, const Admitted& gang,
                       const PlanQueue& queue) {
  Ledger& ledger = context.worlds->current().scratch_ledger();
  ledger.set_ceiling(preemptor.guarantees().left(*gang.workload, queue));
  Attempt attempt = evaluate_growth(context, *gang.workload, queue, *gang.admission);
  ledger.set_ceiling({});
  attempt.placed = attempt.placed && grows_in_place(context, *gang.admission, attempt.pod_sets) &&
                   !grows_too_far(*gang.workload, *gang.admission, attempt.pod_sets);
  return attempt;
}

Growth plan_growth(const PlanContext& context, const std::vector<Window>& windows,
                   std::size_t window, std::size_t item, Preemptor& preemptor,
                   PlanBuilder& builder) {
  const WindowItem& waiting = windows[window].items[item];
  const auto explain = [&](Reason reason) {
    RefusedWorkload why;
    why.reason = reason;
    if (context.options->explains_growth) builder.explain_growth(window, item, std::move(why));
  };
  if (const Reason reason = context.definitions->directory.enter(*waiting.workload).reason;
      reason != Reason::kNone) {
    explain(reason);
    TurnOutcome outcome;
    outcome.turn = Turn::kNotNominated;
    outcome.grows = true;
    builder.turn(window, item, std::move(outcome));
    return Growth::kWaits;
  }
  if (builder.held_by(waiting) == nullptr) return Growth::kWaits;  // Its admission was retracted.
  bool preempts = false;
  const auto refuse = [&](bool reserved = false,
                          const std::shared_ptr<const Patience>& patience = {}) {
    if (reserved || patience) explain(reserved ? Reason::kReserved : Reason::kPatience);
    builder.refuse_growth(window, item, reserved, patience, preempts && preemptor.spares_for_now());
    return Growth::kWaits;
  };
  if (preemptor.claimed().contains(waiting.gang)) return refuse();  // It is a victim of this plan.
  const Admitted& gang = context.worlds->live().at(waiting.gang);
  const std::int64_t start = context.clock();
  const PlanQueue& queue = *context.definitions->queues[windows[window].queue];
  const auto evaluate = [&] { return allowed_growth(context, preemptor, gang, queue); };
  Backfill& backfill = *context.backfill;
  Backfill::Borrower borrower = backfill.borrower(waiting.order(), gang.since);
  borrower.order.grows = true;
  Attempt attempt = evaluate();
  if (attempt.placed) {
    if (backfill.keep_off(borrower, attempt, evaluate) != nullptr) return refuse(true);
    builder.grow(window, item, std::move(attempt.pod_sets), context.clock() - start);
    return Growth::kGrew;
  }
  std::optional<Preemption> found;
  preempts = preemptor.may_preempt(queue);
  if (preempts)
    backfill.without_reserved(borrower,
                              [&] { found = preempt_to_grow(context, preemptor, gang, queue); });
  if (attempt.invalid()) {
    explain(Reason::kInvalid);
  } else if (context.options->explains_growth) {
    builder.explain_growth(window, item, growth_obstacle(context, preemptor, gang, queue));
  }
  // The search may also have spared a gang only because it has lost pods in this instant.
  const bool is_postponed = preempts && preemptor.postpone_growth(gang.gang);
  if (!found) return refuse();
  if (builder.must_end_before(queue, found->victims)) return Growth::kNextPlan;
  if (const auto patience = open_patience(context, waiting, *found)) return refuse(false, patience);
  if (is_postponed) return refuse();
  RefusedWorkload told;
  told.grows = true;
  told.preemption = preemptor.commit(gang.gang, *gang.workload, queue, *std::move(found));
  const bool withdraws = !told.preemption->withdrawals.empty();
  builder.promise(window, item, std::move(told));
  return withdraws ? Growth::kNextPlan : Growth::kWaits;
}

}  // namespace tessera::core
