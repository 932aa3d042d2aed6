// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/evaluation/sibling_placing.h"

#include <algorithm>

#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/locality.h"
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
                                     const PlanQueue& queue, const Confinement& limits,
                                     ClusterUsage& books, QuotaRule rule) {
  const auto closing = std::find_if(limits.begin(), limits.end(), [](const DomainLimit& each) {
    return !each.rule->joins() && !each.domains.empty();
  });
  if (closing == limits.end()) return std::nullopt;
  ClusterCache& cache = *context.worlds;
  books.close_domains(cache.label_domains().of(closing->rule->level, cache.nodes()),
                      closing->domains);
  Confinement others;
  for (const DomainLimit& each : limits)
    others.push_back(&each == &*closing ? DomainLimit{each.rule} : each);
  Workload locked = workload;
  confine(others, locked);
  for (solver::PodSet& pods : locked.gang.pod_sets) {
    if (closing->rule->binds(pods.name)) pods.request.set(topology::domain_lock(), 1);
  }
  Attempt attempt = context.planner->evaluate(locked, queue, books, rule);
  const bool has_nodes =
      pods_in(attempt) == workload.total_pods() &&
      std::none_of(attempt.pod_sets.begin(), attempt.pod_sets.end(),
                   [](const PodSetDecision& each) { return each.topology_flavor.empty(); });
  return has_nodes ? std::optional(std::move(attempt)) : std::nullopt;
}

/// A gang that fits nowhere needs no filter either.
Attempt evaluate_confined(const PlanContext& context, const Workload& workload,
                          const PlanQueue& queue, const Confinement& limits, ClusterUsage& books,
                          QuotaRule rule) {
  if (!limits.empty() && books.finds_any_placement(workload.gang)) {
    Attempt anywhere = context.planner->evaluate(workload, queue, books, rule);
    if (!anywhere.placed && std::ranges::none_of(anywhere.rejections, is_scattering))
      return anywhere;
  }
  if (std::optional<Attempt> placed = place_quickly(context, workload, queue, limits, books, rule))
    return *std::move(placed);
  return context.planner->evaluate(*AsPlanned(workload, limits), queue, books, rule);
}

Attempt evaluate_confined(const PlanContext& context, const Workload& workload,
                          const PlanQueue& queue, const Confinement& limits) {
  return evaluate_confined(context, workload, queue, limits, context.worlds->current(),
                           context.rule());
}

/// Returns true if the empty cluster holds the gang, but not within the limits. Most limits close
/// few domains, so the first placement usually keeps them.
bool never_fits_within(const PlanContext& context, const Workload& workload, const PlanQueue& queue,
                       const Confinement& limits) {
  ClusterUsage& empty = context.worlds->empty();
  const Attempt anywhere = context.planner->evaluate(workload, queue, empty, QuotaRule::kIgnore);
  if (!anywhere.placed) return false;
  const auto keeps_limits = [&](const Held::Pods& part) {
    return std::ranges::all_of(
        empty.capacity().cells().nodes(part.cell), [&](topology::NodeId node) {
          return std::ranges::all_of(limits, [&](const DomainLimit& each) {
            const auto domain =
                context.worlds->nodes()[topology::index(node)].labels.find(each.rule->level);
            return domain && !each.domains.empty() &&
                   std::ranges::contains(each.domains, *domain) == each.rule->joins();
          });
        });
  };
  const Held room = empty.room_of(workload, anywhere.pod_sets);
  if (!room.pods.empty() && std::ranges::all_of(room.pods, keeps_limits)) return false;
  return !evaluate_confined(context, workload, queue, limits, empty, QuotaRule::kIgnore).placed;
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
  const bool is_kept_out = evaluate_confined(context, workload, queue, {}).placed ||
                           never_fits_within(context, workload, queue, limits);
  if (!is_kept_out) return;
  const auto [reason, text] = allowed.obstacle();
  refused.reason = reason;
  refused.detail = refused.detail.empty() ? text : text + "; " + refused.detail;
}

}  // namespace tessera::core
