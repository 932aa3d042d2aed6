// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/sibling_placing.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "topology/nodes/locks.h"

namespace tessera::core {
namespace {

std::int64_t pods_in(const Attempt& attempt) {
  std::int64_t pods = 0;
  for (const PodSetDecision& each : attempt.pod_sets) pods += each.count;
  return attempt.placed ? pods : -1;
}

/// The first list of closed domains needs no new node filter here. Returns nothing unless all pods
/// get nodes, because a refusal would name the lock.
std::optional<Attempt> place_quickly(const PlanContext& context, const Workload& workload,
                                     const PlanQueue& queue, const Confinement& limits) {
  const auto closing = std::find_if(limits.begin(), limits.end(), [](const DomainLimit& each) {
    return !each.rule->joins() && !each.domains.empty();
  });
  if (closing == limits.end()) return std::nullopt;
  ClusterCache& cache = *context.worlds;
  cache.current().close_domains(cache.label_domains().of(closing->rule->level, cache.nodes()),
                                closing->domains);
  Confinement others;
  for (const DomainLimit& each : limits)
    others.push_back(&each == &*closing ? DomainLimit{each.rule} : each);
  Workload locked = workload;
  confine(others, locked);
  for (solver::PodSet& pods : locked.gang.pod_sets) {
    if (closing->rule->binds(pods.name)) pods.request.set(topology::domain_lock(), 1);
  }
  Attempt attempt = context.planner->evaluate(locked, queue, cache.current(), context.rule());
  const bool has_nodes =
      pods_in(attempt) == workload.total_pods() &&
      std::none_of(attempt.pod_sets.begin(), attempt.pod_sets.end(),
                   [](const PodSetDecision& each) { return each.topology_flavor.empty(); });
  return has_nodes ? std::optional(std::move(attempt)) : std::nullopt;
}

Attempt evaluate_confined(const PlanContext& context, const Workload& workload,
                          const PlanQueue& queue, const Confinement& limits) {
  if (std::optional<Attempt> placed = place_quickly(context, workload, queue, limits))
    return *std::move(placed);
  return context.planner->evaluate(*AsPlanned(workload, limits), queue, context.worlds->current(),
                                   context.rule());
}

}  // namespace

Attempt place_among_siblings(const PlanContext& context, const Workload& workload,
                             const PlanQueue& queue, const AllowedDomains& allowed,
                             Confinement* chosen) {
  if (!allowed.has_rules()) return evaluate_confined(context, workload, queue, {});
  const std::vector<Confinement> choices = allowed.choices();
  const auto take = [&](Attempt& attempt, const Confinement& limits) {
    if (chosen != nullptr) *chosen = limits;
    return std::move(attempt);
  };
  Attempt first = evaluate_confined(context, workload, queue, choices.front());
  if (choices.size() == 1 || pods_in(first) == workload.total_pods())
    return take(first, choices.front());
  Attempt last = evaluate_confined(context, workload, queue, choices.back());
  if (first.placed && pods_in(first) >= pods_in(last)) return take(first, choices.front());
  for (std::size_t i = 1; last.placed && i + 1 < choices.size(); ++i) {
    Attempt attempt = evaluate_confined(context, workload, queue, choices[i]);
    if (pods_in(attempt) >= pods_in(last)) return take(attempt, choices[i]);
  }
  return take(last, choices.back());
}

Attempt place_waiting_gang(PlanContext context, bool insists, const Workload& workload,
                           const PlanQueue& queue, const AllowedDomains& allowed) {
  const Planner insisting = context.planner->insisting();
  if (insists) context.planner = &insisting;
  return place_among_siblings(context, workload, queue, allowed);
}

void blame_siblings(const PlanContext& context, const Workload& workload, const PlanQueue& queue,
                    const AllowedDomains& allowed, RefusedWorkload& refused) {
  const Confinement limits = allowed.required();
  if (limits.empty() || refused.reason != Reason::kNone || refused.attempt.refusal() == nullptr)
    return;
  const auto fits_empty_cluster = [&](const Workload& each) {
    return context.planner->evaluate(each, queue, context.worlds->empty(), QuotaRule::kIgnore)
        .placed;
  };
  const bool is_kept_out =
      evaluate_confined(context, workload, queue, {}).placed ||
      (!fits_empty_cluster(*AsPlanned(workload, limits)) && fits_empty_cluster(workload));
  if (!is_kept_out) return;
  const auto [reason, text] = allowed.obstacle();
  refused.reason = reason;
  refused.detail = refused.detail.empty() ? text : text + "; " + refused.detail;
}

}  // namespace tessera::core
