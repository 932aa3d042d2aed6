// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/patience.h"

#include <algorithm>

#include "actors/planner/evaluation/room_needs.h"
#include "actors/planner/policies/evictable.h"
#include "actors/planner/policies/kept_quota.h"
#include "actors/preemption/free_room.h"
#include "actors/preemption/new_admissions.h"

namespace tessera::core {
namespace {

/// Of each priority, the newest gangs come first.
void add_admitted_at(std::int64_t time, const std::set<Holder>& holders,
                     std::int64_t highest_priority, std::set<GangId>& found) {
  for (auto each = holders.begin(); each != holders.end() && each->priority <= highest_priority;) {
    if (each->since >= time) {
      if (each->since == time) found.insert(each->admitted.gang);
      ++each;
    } else {
      each = holders.upper_bound(
          {.priority = each->priority, .since = INT64_MIN, .admitted = each->admitted});
    }
  }
}

}  // namespace

Patience patience_of(const PlanContext& context, const Workload& workload,
                     const Preemption& found) {
  const config::Profile& profile = context.options->profile;
  Patience out{.restart_time = profile.restart_time,
               .percent = profile.patience_percent,
               .longest = std::min(profile.max_patience, workload.longest_patience())};
  for (const Victim& each : found.victims) {
    if (each.already || each.shed) continue;
    out.victims.push_back({each.held.since, each.held.workload->checkpoint_interval,
                           each.held.gpus(), each.held.gang});
  }
  for (std::size_t p = 0; p < found.pod_sets.size(); ++p)
    out.preemptor_gpus +=
        static_cast<double>(found.pod_sets[p].count) *
        static_cast<double>(workload.gang.pod_sets[p].request.get(topology::gpu_resource()));
  return out;
}

double lacking_part(const Attempt& attempt) {
  double least = 1;
  const auto offer = [&](std::int64_t lacks, std::int64_t needs) {
    if (lacks > 0 && needs > 0)
      least = std::min(least, static_cast<double>(lacks) / static_cast<double>(needs));
  };
  for (const FlavorRejection& each : attempt.rejections) {
    if (each.kind == FlavorRejection::Kind::kNoUnusedQuota) offer(each.missing, each.request);
    if (each.refusal) offer(each.refusal->need - each.refusal->fits, each.refusal->need);
  }
  return least;
}

std::shared_ptr<const Patience> open_patience(const PlanContext& context, const WindowItem& gang,
                                              Preemption found, double lacking,
                                              std::optional<QuotaNode> keeps_quota_in) {
  const bool knows_time = context.now != INT64_MIN && context.options->now != 0;
  if (!knows_time || context.options->profile.max_patience == 0) return nullptr;
  if (context.new_admissions != nullptr) context.new_admissions->withdraw(found);
  Patience patience = patience_of(context, *gang.workload, found);
  if (patience.end(gang.queued_since) <= context.time()) return nullptr;
  patience.lacked = patience.lacks = lacking;
  if (keeps_quota_in) patience.own_quota = reclaimed_quota(context, found, *keeps_quota_in);
  return std::make_shared<Patience>(std::move(patience));
}

std::shared_ptr<const Patience> lasting_patience(const PlanContext& context, const WindowItem& gang,
                                                 double lacking) {
  std::shared_ptr<const Patience> known = gang.patience;
  const auto runs = [&](const Patience::Victim& each) {
    return context.worlds->live().contains(each.gang);
  };
  if (!known || !std::ranges::all_of(known->victims, runs)) return nullptr;
  if (std::min(known->lacks, known->lacked) != std::min(lacking, known->lacked)) {
    const auto revised = std::make_shared<Patience>(*known);
    revised->lacks = lacking;
    known = revised;
  }
  return known->end(gang.queued_since) > context.time() ? known : nullptr;
}

std::set<GangId> new_admissions_in_its_way(const PlanContext& context, const Workload& gang,
                                           const PlanQueue& queue) {
  ClusterUsage& usage = context.worlds->current();
  const QuotaNode own = queue.quota.value();
  const Holders& holders = context.worlds->holders();
  // A search takes borrowers first, and then the lowest priority of the gang's own queue.
  const bool reclaims = context.options->fair_sharing.empty()
                            ? reclaims_without_own_victims(context, gang, queue)
                            : queue.preemption.within_cohort != PreemptionPolicy::Whom::kNever;
  const PreemptionPolicy policy =
      reclaims ? PreemptionPolicy{.within_cohort = queue.preemption.within_cohort}
               : PreemptionPolicy{.within_queue = queue.preemption.within_queue};
  std::set<GangId> admitted;
  for (const auto& [other, highest] :
       evictable_by_policy(usage.ledger(), gang, own, policy).queues) {
    const std::set<Holder>& all = holders.of(other);
    if (all.empty()) continue;
    add_admitted_at(context.now, all, reclaims ? highest : std::min(highest, all.begin()->priority),
                    admitted);
  }
  if (admitted.empty()) return {};
  std::vector<const Held*> room;
  room.reserve(admitted.size());
  for (const GangId each : admitted) room.push_back(&usage.held().at(each));
  const std::vector<RoomNeed> needs = room_needs(gang, queue, context);
  const auto may_fit = [&](const RoomNeed& need) {
    return !need.filter || FreeRoom(need, usage).may_fit_without(room, {});
  };
  return needs.empty() || std::ranges::any_of(needs, may_fit) ? admitted : std::set<GangId>();
}

}  // namespace tessera::core
