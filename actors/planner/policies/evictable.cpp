// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/evictable.h"

#include <algorithm>

#include "actors/cache/trial.h"
#include "actors/planner/evaluation/room_needs.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/preemption/free_room.h"
#include "actors/preemption/rules.h"

namespace tessera::core {
namespace {

using Whom = PreemptionPolicy::Whom;

/// Returns what the gang takes of one flavor at least. Its pod sets may get different flavors.
Amounts least_request(const Workload& gang, const PlanQueue& queue) {
  const std::vector<std::int64_t> counts = least_counts(gang.gang);
  Amounts least;
  for (std::size_t p = 0; p < counts.size(); ++p) {
    for (const auto& [resource, amount] : quota_request(gang, queue, p, counts[p])) {
      const PlanGroup* group = group_of(queue, resource);
      if (group == nullptr || amount <= 0) continue;
      least.set(resource, group->flavors.size() == 1
                              ? topology::saturating_add(least.get(resource), amount)
                              : std::max(least.get(resource), amount));
    }
  }
  return least;
}

/// Returns true if each resource of the gang passes the test in some flavor, while the `claimed`
/// gangs are gone. The test gets the column, the request, and what the gang may evict of its queue.
template <class Test>
bool passes_in_some_flavor(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                           const std::set<GangId>& claimed, const Test& test) {
  ClusterUsage& usage = context.worlds->current();
  Trial trial(usage, Trial::Scope::kOnlyQuota);
  for (const GangId each : claimed) trial.release(usage.held().at(each));
  const QuotaNode node = queue.quota.value();
  QuotaUse own =
      evictable_quota(context.worlds->holders(), gang, node, queue.preemption.within_queue);
  return std::ranges::all_of(least_request(gang, queue), [&](const topology::Amount& asked) {
    return std::ranges::any_of(group_of(queue, asked.resource)->flavors, [&](FlavorId flavor) {
      const auto column = usage.ledger().column(
          node, context.definitions->flavors[index(flavor)].name, asked.resource);
      return !column || test(*column, asked.value, own[*column]);
    });
  });
}

/// Returns false if the gang would borrow from the whole cohort tree, even without the `claimed`
/// gangs and those of its own queue that it may evict.
bool stays_within_quota(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                        const std::set<GangId>& claimed) {
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaNode node = queue.quota.value();
  return passes_in_some_flavor(context, gang, queue, claimed,
                               [&](QuotaColumn column, std::int64_t asked, std::int64_t freed) {
                                 return ledger.stays_below_root(node, column, asked) ||
                                        ledger.fits_nominal(node, {{column, asked - freed}});
                               });
}

bool has_borrowers(const Ledger& ledger, const Workload& gang, const PlanQueue& queue) {
  return !evictable_by_policy(ledger, gang, queue.quota.value(), {.within_cohort = Whom::kAny})
              .queues.empty();
}

}  // namespace

Evictable evictable_by_policy(const Ledger& ledger, const Workload& gang, QuotaNode queue,
                              const PreemptionPolicy& policy) {
  Evictable evictable;
  if (policy.within_queue != Whom::kNever)
    evictable.queues.emplace_back(queue, highest_victim_priority(gang, policy.within_queue));
  if (policy.within_cohort == Whom::kNever) return evictable;
  for (std::vector open{ledger.root(queue)}; !open.empty();) {
    const QuotaNode node = open.back();
    open.pop_back();
    open.insert(open.end(), ledger.children(node).begin(), ledger.children(node).end());
    bool borrows = false;
    ledger.for_each_borrowed(node, [&](QuotaColumn, std::int64_t) { borrows = true; });
    if (borrows && node != queue)
      evictable.queues.emplace_back(node, highest_victim_priority(gang, policy.within_cohort));
  }
  std::sort(evictable.queues.begin(), evictable.queues.end());
  return evictable;
}

bool has_own_candidates(const PlanContext& context, const Workload& gang, const PlanQueue& queue) {
  const std::set<Holder>& own = context.worlds->holders().of(queue.quota.value());
  const Whom whom = queue.preemption.within_queue;
  return whom != Whom::kNever && !own.empty() &&
         own.begin()->priority <= highest_victim_priority(gang, whom);
}

bool own_queue_frees_enough(const PlanContext& context, const Workload& gang,
                            const PlanQueue& queue, const std::set<GangId>& claimed) {
  const Ledger& ledger = context.worlds->current().ledger();
  return passes_in_some_flavor(context, gang, queue, claimed,
                               [&](QuotaColumn column, std::int64_t asked, std::int64_t freed) {
                                 return asked - freed <=
                                        ledger.available(queue.quota.value(), column);
                               });
}

bool own_queue_frees_room(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                          const std::set<GangId>& claimed, const ClosedCells& closed) {
  constexpr std::size_t kFew = 16;
  ClusterUsage& usage = context.worlds->current();
  const std::vector<RoomNeed> needs = room_needs(gang, queue, context);
  // With claims or spares, a gang that leaves also opens hosts on which it has no pod.
  if (needs.empty() || usage.spares().any() || !usage.claims().all().empty()) return true;
  std::vector<const Held*> leaving;
  for (const GangId each : claimed) leaving.push_back(&usage.held().at(each));
  if (const Whom whom = queue.preemption.within_queue; whom != Whom::kNever) {
    for (const Holder& each : context.worlds->holders().of(queue.quota.value())) {
      if (each.priority > highest_victim_priority(gang, whom)) break;
      if (leaving.size() > kFew && is_worth_counting_racks(needs[0], leaving.size())) return true;
      if (!claimed.contains(each.admitted.gang)) leaving.push_back(each.held);
    }
  }
  const std::vector<topology::CellId> cells = closed();
  return std::ranges::any_of(needs, [&](const RoomNeed& need) {
    return !need.filter || FreeRoom(need, usage).may_fit_without(leaving, cells);
  });
}

bool may_evict_from_cohort(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                           const std::set<GangId>& claimed) {
  if (queue.preemption.within_cohort == Whom::kNever ||
      !has_borrowers(context.worlds->current().ledger(), gang, queue))
    return false;
  const bool evicts_while_borrowing =
      queue.preemption.while_borrowing && !shares_across_queues(*context.options);
  if (evicts_while_borrowing || !context.options->fair_sharing.empty()) return true;
  return stays_within_quota(context, gang, queue, claimed);
}

QuotaUse certain_use(const PlanContext& context, const Workload& gang, const PlanQueue& queue) {
  QuotaUse use;
  for (const auto& [resource, amount] : least_request(gang, queue)) {
    const std::vector<FlavorId>& flavors = group_of(queue, resource)->flavors;
    if (flavors.size() != 1) continue;
    const Symbol flavor = context.definitions->flavors[index(flavors[0])].name;
    if (const auto column =
            context.worlds->current().ledger().column(queue.quota.value(), flavor, resource))
      use[*column] = amount;
  }
  return use;
}

bool reclaims_without_own_victims(const PlanContext& context, const Workload& gang,
                                  const PlanQueue& queue) {
  if (queue.preemption.within_cohort == Whom::kNever) return false;
  const Ledger& ledger = context.worlds->current().ledger();
  return passes_in_some_flavor(context, gang, queue, {},
                               [&](QuotaColumn column, std::int64_t asked, std::int64_t) {
                                 return ledger.stays_below_root(queue.quota.value(), column, asked);
                               });
}

bool has_lent_quota(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                    const std::set<GangId>& claimed) {
  return has_borrowers(context.worlds->current().ledger(), gang, queue) &&
         stays_within_quota(context, gang, queue, claimed);
}

std::string borrowed_resource_text(const PlanContext& context, const Workload& gang,
                                   const PlanQueue& queue) {
  const bool reclaims_only_own_quota =
      !queue.is_kai && queue.quota && queue.preemption.within_cohort != Whom::kNever &&
      !queue.preemption.while_borrowing && context.options->fair_sharing.empty();
  const Symbol gpu = topology::gpu_resource();
  const PlanGroup* group = reclaims_only_own_quota ? group_of(queue, gpu) : nullptr;
  if (group == nullptr || group->covered.size() == 1 ||
      context.options->profile.victims == config::Victims::kKueue)
    return "";
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaNode node = queue.quota.value();
  const Amounts request = least_request(gang, queue);
  QuotaUse own =
      evictable_quota(context.worlds->holders(), gang, node, queue.preemption.within_queue);
  for (const FlavorId flavor : group->flavors) {
    const auto column_of = [&](Symbol resource) {
      return ledger.column(node, context.definitions->flavors[index(flavor)].name, resource);
    };
    const auto would_borrow = [&](const topology::Amount& asked) {
      const std::optional<QuotaColumn> column = column_of(asked.resource);
      return column && !ledger.stays_below_root(node, *column, asked.value) &&
             !ledger.fits_nominal(node, {{*column, asked.value - own[*column]}});
    };
    if (request.get(gpu) == 0 || !column_of(gpu) || would_borrow({gpu, request.get(gpu)})) continue;
    const auto other = std::ranges::find_if(request, would_borrow);
    if (other == request.end() || !has_borrowers(ledger, gang, queue)) return "";
    return "it may not reclaim its queue's GPUs, because it would borrow " +
           std::string(other->resource.view());
  }
  return "";
}

std::string vain_reclaim_text(const PlanContext& context, const Workload& gang,
                              const PlanQueue& queue) {
  const std::string start = "the borrowers that it may evict would not free enough ";
  const std::vector<RoomNeed> needs = room_needs(gang, queue, context);
  if (needs.empty()) return start + "room";
  const auto needs_racks = [](const RoomNeed& each) {
    return each.slice > 1 || each.level == each.rack_level;
  };
  if (std::any_of(needs.begin(), needs.end(), needs_racks)) return start + "whole racks";
  const bool needs_domain = std::any_of(
      needs.begin(), needs.end(), [](const RoomNeed& each) { return each.level.has_value(); });
  return start + (needs_domain ? "room in one required domain" : "room on its nodes");
}

}  // namespace tessera::core
