// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/displacement.h"

#include <algorithm>

namespace tessera::core {
namespace {

class DisplacementRules final : public Rules {
 public:
  DisplacementRules(const Contest& contest, const DisplacementTerms& terms)
      : Rules(contest), terms_(terms), own_(demand().queue), borrows_(exceeds_own_quota()) {
    if (contest.only) {
      for (const Holder* each : *contest.only) consider(*each);
    } else {
      for (const PlanQueue* queue : contest.definitions->queues) {
        if (queue->quota) add_queue(*queue->quota);
      }
    }
    // Only the priority of a gang and its work at risk count, and not its queue.
    for (Candidate& each : candidates()) each.is_new_borrower = false;
    sort_candidates();
    // Victims of its own queue may bring a waiting gang back within its nominal quota.
    const bool asks_for_quota = std::any_of(demand().use.begin(), demand().use.end(),
                                            [](const auto& each) { return each.second > 0; });
    if (borrows_ && asks_for_quota && !ledger().is_kai(own_)) set_attempts({true, false});
  }

  bool allows(Candidate& candidate, bool borrows) override {
    candidate.reason = PreemptionReason::kRepair;
    return !(borrows_ && borrows && could_reclaim(*candidate.holder));
  }

 private:
  const Workload& gang() const { return *demand().workload; }

  const PlanQueue& queue_of(const Holder& holder) const {
    return *contest().definitions->queue_of_node[static_cast<std::size_t>(holder.queue)];
  }

  /// Returns true if the queue, with the gang, would use more than its own quota.
  bool exceeds_own_quota() const {
    if (ledger().is_kai(own_)) {
      const KaiShares& shares = *terms_.kai_shares;
      return exceeds(shares.allocated(own_, shares.amounts_of(demand().use)),
                     shares.deserved(own_));
    }
    const AssumedQuota assumed(ledger(), own_, demand().use);
    bool borrows = false;
    ledger().for_each_borrowed(own_, [&](QuotaColumn, std::int64_t) { borrows = true; });
    return borrows;
  }

  /// Returns true if the victim, once it waits, could take its quota back from a borrower.
  bool could_reclaim(const Holder& holder) const {
    const Workload& victim = *holder.admitted.workload;
    if (holder.queue == own_ || victim.never_preempts) return false;
    if (ledger().is_kai(holder.queue))
      return terms_.kai_reclaims && ledger().is_kai(own_) && gang().is_preemptible();
    return ledger().root(holder.queue) == ledger().root(own_) &&
           policy_allows(queue_of(holder).preemption.within_cohort, victim, gang());
  }

  bool could_preempt_in_queue(const Holder& holder) const {
    const Workload& victim = *holder.admitted.workload;
    return holder.queue == own_ && !victim.never_preempts &&
           policy_allows(queue_of(holder).preemption.within_queue, victim, gang());
  }

  /// Returns the time until which KAI's minimum run times keep the gang, or INT64_MIN.
  std::int64_t kept_until(const Holder& holder) const {
    const bool is_kept = ledger().is_kai(holder.queue) && !contest().only_surplus &&
                         !contest().evicting->contains(holder.admitted.gang);
    if (!is_kept) return INT64_MIN;
    const std::int64_t time =
        kai_min_runtime(*terms_.kai_shares, ledger(), holder.queue,
                        holder.queue == own_ ? config::kPreempt : config::kReclaim);
    return time > 0 ? topology::saturating_add(holder.since, time) : INT64_MIN;
  }

  void consider(const Holder& holder) {
    // A gang that may take any flavor has no view.
    const bool could_help = demand().view == nullptr || is_in_the_way(holder);
    if (!could_help || !is_displaceable(*holder.admitted.workload, gang(), terms_.protected_gpus) ||
        could_preempt_in_queue(holder))
      return;
    if (const std::int64_t until = kept_until(holder); until > contest().now) {
      *terms_.retry_at = std::min(*terms_.retry_at, until);
    } else {
      add_candidate(holder, 0);
    }
  }

  void add_queue(QuotaNode queue) {
    for (const Holder& each : contest().holders->of(queue)) {
      if (each.priority > gang().priority) return;
      consider(each);
    }
  }

  const DisplacementTerms terms_;
  const QuotaNode own_;
  const bool borrows_;
};

}  // namespace

bool may_displace(const Workload& gang, std::int64_t protected_gpus) {
  return gang.has_protected_size(protected_gpus) && !gang.never_preempts && !gang.is_delegated;
}

bool is_displaceable(const Workload& victim, const Workload& gang, std::int64_t protected_gpus) {
  const bool is_guaranteed = victim.queue_is_kai && !victim.is_preemptible();
  return victim.priority <= gang.priority && !victim.is_delegated && !is_guaranteed &&
         !victim.has_protected_size(protected_gpus);
}

std::unique_ptr<Rules> displacement_rules(const Contest& contest, const DisplacementTerms& terms) {
  return std::make_unique<DisplacementRules>(contest, terms);
}

std::string displacement_warning(const Inventory& cluster, std::int64_t protected_gpus) {
  if (protected_gpus == 0 || cluster.has_queues) return {};
  return "replacement.protectedGpus has no effect while there is no queue, because only gangs in "
         "queues evict each other";
}

}  // namespace tessera::core
