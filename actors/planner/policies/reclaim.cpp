// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/reclaim.h"

#include <algorithm>

#include "actors/preemption/rules.h"
#include "actors/quota/fair_share.h"

namespace tessera::core {
namespace {

bool policy_reclaims(const PlanContext& context, const PlanQueue& queue, const Workload& owner,
                     const Workload& borrower) {
  if (queue.is_kai)
    return (context.options->profile.kai_actions & config::kReclaim) != 0 &&
           borrower.is_preemptible();
  return policy_allows(queue.preemption.within_cohort, owner, borrower);
}

/// Returns the gang's queue if the borrower shares quota with it, or null.
const PlanQueue* lending_queue(const PlanContext& context, const Workload& gang,
                               const Borrowed& borrowed) {
  const PlanQueue* queue =
      borrowed.empty() ? nullptr : context.definitions->directory.enter(gang).queue;
  if (queue == nullptr || !queue->quota) return nullptr;
  const Ledger& ledger = context.definitions->ledger;
  const QuotaNode ours = *queue->quota, theirs = borrowed[0].first;
  const bool shares_quota =
      queue->is_kai ? ledger.is_kai(theirs) : ledger.root(ours) == ledger.root(theirs);
  return shares_quota && ours != theirs ? queue : nullptr;
}

Amounts whole_request(const Workload& gang) {
  Amounts asked;
  for (std::size_t p = 0; p < gang.quota_requests.size(); ++p)
    asked.add(gang.quota_requests[p].times(gang.gang.pod_sets[p].count));
  return asked;
}

/// The usage counts as a request here, so that the shares do not refer to a ledger that may end.
KaiShares shares_of_future(const PlanContext& context, const Ledger& future) {
  const auto& records = context.definitions->inventory->kai_queues;
  const KaiShares usage(future, records, {}, {});
  std::map<QuotaNode, KaiAmounts> wanted;
  for (const PlanQueue* queue : context.definitions->queues) {
    if (!queue->is_kai || !queue->quota || !future.children(*queue->quota).empty()) continue;
    const auto asked = context.asked->find(queue->name);
    wanted[*queue->quota] = usage.allocated(
        *queue->quota, asked == context.asked->end() ? KaiAmounts() : kai_amounts(asked->second));
  }
  return {context.definitions->ledger, records, context.worlds->kai_total(), wanted};
}

bool exceeds_kai_share(const KaiShares& shares, const Ledger& ledger, QuotaNode node,
                       const KaiAmounts& most) {
  for (std::size_t r = 0; r < most.size(); ++r) {
    if (ledger.usage(node, shares.column(r)) > most.at(r)) return true;
  }
  return false;
}

}  // namespace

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

bool owns_borrowed_quota(const PlanContext& context, const Workload& owner,
                         const Borrowed& borrowed) {
  const PlanQueue* queue = lending_queue(context, owner, borrowed);
  if (queue == nullptr) return false;
  const Ledger& ledger = context.worlds->current().ledger();
  const QuotaNode ours = *queue->quota, theirs = borrowed[0].first;
  const Amounts asked = whole_request(owner);
  bool contests = false;
  for (const auto& [node, column] : borrowed) {
    const std::int64_t amount = asked.get(ledger.resources()[static_cast<std::size_t>(column)]);
    if (amount == 0 || node != ledger.sides(ours, theirs).second) continue;
    if (amount > own_quota(context, ours, column) - ledger.usage(ours, column)) return false;
    contests = true;
  }
  return contests;
}

bool could_evict_for_share(const PlanContext& context, const Workload& gang,
                           const FutureBorrower& borrower) {
  const PlanQueue* queue = lending_queue(context, gang, borrower.borrowed);
  if (queue == nullptr || gang.never_preempts || gang.status.spares_others ||
      !policy_reclaims(context, *queue, gang, borrower.workload))
    return false;
  Ledger& ledger = borrower.quota;
  const QuotaNode ours = queue->quota.value(), theirs = borrower.borrowed[0].first;
  const auto [our_side, their_side] = ledger.sides(ours, theirs);
  if (queue->is_kai && !borrower.kai_shares)
    borrower.kai_shares.emplace(shares_of_future(context, ledger));
  const QuotaUse their_use = quota_use_of(borrower.pod_sets, ledger, theirs);
  const Amounts asked = whole_request(gang);
  QuotaUse our_use = their_use;
  for (auto& [column, amount] : our_use)
    amount = asked.get(ledger.resources()[static_cast<std::size_t>(column)]);
  FairShares shares(ledger);
  const Share final_share = queue->is_kai ? Share() : shares.of(their_side);
  const AssumedQuota with_gang(ledger, ours, our_use), with_borrower(ledger, theirs, their_use);
  if (const std::optional<KaiShares>& kai = borrower.kai_shares)
    return !exceeds_kai_share(*kai, ledger, ours, kai->fair(ours)) &&
           exceeds_kai_share(*kai, ledger, their_side, kai->allocatable(their_side));
  const Share own = shares.of(our_side), initial_share = shares.of(their_side);
  return initial_share.borrows &&
         std::any_of(context.options->fair_sharing.begin(), context.options->fair_sharing.end(),
                     [&](config::FairStrategy each) {
                       return each == config::FairStrategy::kInitialShare ? own < initial_share
                                                                          : own <= final_share;
                     });
}

}  // namespace tessera::core
