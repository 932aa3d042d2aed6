// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/growth.h"

#include <algorithm>

#include "actors/planner/as_planned.h"
#include "actors/planner/backfill.h"
#include "actors/planner/refit.h"
#include "actors/planner/request_fault.h"

namespace tessera::core {
namespace {

/// False if the topology has another last level than when the gang was placed: then no admission
/// can name both.
bool grows_in_place(const PlanContext& context, const Admission& held,
                    const std::vector<PodSetDecision>& added) {
  for (std::size_t p = 0; p < added.size() && p < held.pod_sets.size(); ++p) {
    const std::vector<Symbol>& levels = held.pod_sets[p].levels;
    if (held.pod_sets[p].count == 0 || added[p].placement.empty() || levels.empty()) continue;
    const FlavorId flavor = *find_flavor(context.definitions->flavors, added[p].topology_flavor);
    const solver::FlavorView& view = *context.worlds->cluster().view(flavor, added[p].open);
    if (view.tree().topology().levels.back().label != levels.back()) return false;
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
  std::vector<std::int64_t> counts;
  for (const solver::PodSet& pod_set : workload.gang.pod_sets) {
    const std::size_t p = counts.size();
    if (p < held.pod_sets.size() && held.pod_sets[p].name != pod_set.name) return attempt;
    const std::int64_t has = p < held.pod_sets.size() ? held.pod_sets[p].count : 0;
    counts.push_back(std::max<std::int64_t>(0, pod_set.count - has));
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

}  // namespace

Attempt evaluate_growth(const PlanContext& context, const Workload& workload,
                        const PlanQueue& queue, const Admission& held) {
  const AsPlanned planned(workload, queue, context, held, AsPlanned::For::kGrowth);
  if (!workload.gang.is_tree()) return grow_flat(context, *planned, queue, held);
  Allowance unlimited;  // the search for a gang tree has a limit of its own
  return context.planner->grow(*planned, queue, context.worlds->current(), held, context.rule(),
                               unlimited);
}

bool plan_growth(const PlanContext& context, const std::vector<Window>& windows, std::size_t window,
                 std::size_t item, PlanBuilder& builder) {
  const WindowItem& gang = windows[window].items[item];
  if (context.definitions->directory.enter(*gang.workload).reason != Reason::kNone) {
    TurnOutcome outcome;
    outcome.turn = Turn::kNotNominated;
    outcome.grows = true;
    builder.turn(window, item, std::move(outcome));
    return false;
  }
  const Admission* held = builder.held_by(gang);
  if (held == nullptr) return false;  // the plan is void: what it held was taken back
  const std::int64_t start = context.clock();
  const PlanQueue& queue = *context.definitions->queues[windows[window].queue];
  Attempt attempt = evaluate_growth(context, *gang.workload, queue, *held);
  if (attempt.placed && context.options->profile.backfill) {
    const std::int64_t since = context.worlds->live().at(gang.gang).since;
    QueueOrder order = gang.order();
    order.grows = true;
    const auto again = [&] { return evaluate_growth(context, *gang.workload, queue, *held); };
    if (context.backfill->keep_off(context.backfill->borrower(order, since), attempt, again) !=
        nullptr) {
      builder.refuse_growth(window, item, true);
      return false;
    }
  }
  if (!attempt.placed || !grows_in_place(context, *held, attempt.pod_sets) ||
      grows_too_far(*gang.workload, *held, attempt.pod_sets)) {
    builder.refuse_growth(window, item);
    return false;
  }
  builder.grow(window, item, std::move(attempt.pod_sets), context.clock() - start);
  return true;
}

}  // namespace tessera::core
