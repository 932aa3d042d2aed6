// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/reclaim.h"

namespace tessera::core {
namespace {

/// The ledger has the limits of KAI Queues, which are its last nodes, but not their quota.
std::int64_t own_quota(const PlanContext& context, QuotaNode node, QuotaColumn column) {
  const Ledger& ledger = context.worlds->current().ledger();
  if (!ledger.is_kai(node)) return ledger.subtree(node, column);
  const auto& records = context.definitions->inventory->kai_queues;
  const KaiQueueRecord& record =
      records[static_cast<std::size_t>(node) + records.size() - ledger.node_count()];
  const Symbol resource = ledger.resources()[static_cast<std::size_t>(column)];
  return (resource == topology::gpu_resource()   ? record.gpu
          : resource == topology::cpu_resource() ? record.cpu
                                                 : record.memory)
      .deserved;
}

bool policy_reclaims(const PlanContext& context, const PlanQueue& queue, const Workload& owner,
                     const Workload& borrower) {
  using Whom = PreemptionPolicy::Whom;
  if (queue.is_kai)
    return (context.options->profile.kai_actions & config::kReclaim) != 0 &&
           borrower.is_preemptible();
  const Whom whom = queue.preemption.within_cohort;
  if (whom == Whom::kAny || whom == Whom::kNever) return whom == Whom::kAny;
  if (owner.priority != borrower.priority) return owner.priority > borrower.priority;
  return whom != Whom::kLowerPriority && owner.created < borrower.created;
}

}  // namespace

Borrowed borrowed_by(const PlanContext& context, Ledger& ledger, const PlanQueue& queue,
                     const std::vector<PodSetDecision>& pod_sets) {
  Borrowed borrowed;
  if (!queue.quota || context.options->ignore_quota) return borrowed;
  const QuotaUse use = quota_use_of(pod_sets, ledger, *queue.quota);
  const AssumedQuota assumed(ledger, *queue.quota, use);
  for (const auto& [column, amount] : use) {
    for (std::optional<QuotaNode> at = queue.quota;
         at && ledger.usage(*at, column) > own_quota(context, *at, column); at = ledger.parent(*at))
      borrowed.emplace_back(*at, column);
  }
  return borrowed;
}

bool could_reclaim(const PlanContext& context, const Workload& owner, const Workload& borrower,
                   const Borrowed& borrowed) {
  if (borrowed.empty() || owner.never_preempts || owner.status.spares_others) return false;
  const PlanQueue* queue = context.definitions->directory.enter(owner).queue;
  if (queue == nullptr || !queue->quota || !policy_reclaims(context, *queue, owner, borrower))
    return false;
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaNode ours = *queue->quota, theirs = borrowed[0].first;
  if (ours == theirs ||
      (queue->is_kai ? !ledger.is_kai(theirs) : ledger.root(ours) != ledger.root(theirs)))
    return false;
  Amounts asked;
  for (std::size_t p = 0; p < owner.quota_requests.size(); ++p)
    asked.add(owner.quota_requests[p].times(owner.gang.pod_sets[p].count));
  bool contests = false;
  for (const auto& [node, column] : borrowed) {
    const std::int64_t amount = asked.get(ledger.resources()[static_cast<std::size_t>(column)]);
    if (amount == 0 || node != ledger.sides(ours, theirs).second) continue;
    if (amount > own_quota(context, ours, column) - ledger.usage(ours, column)) return false;
    contests = true;
  }
  return contests;
}

}  // namespace tessera::core
