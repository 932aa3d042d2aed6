// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/displacement.h"

#include <algorithm>

#include "config/profile.h"

namespace tessera::core {
namespace {

class DisplacementRules final : public Rules {
 public:
  DisplacementRules(const Contest& contest, const DisplacementTerms& terms,
                    std::unique_ptr<Rules> policy)
      : Rules(contest),
        terms_(terms),
        policy_(std::move(policy)),
        own_(demand().queue),
        borrows_(exceeds_own_quota()) {
    // Victims of its own queue may bring the gang back within its nominal quota, wherever they run.
    const bool may_stop_borrowing = borrows_ && !ledger().is_kai(own_);
    if (contest.only) {
      for (const Holder* each : *contest.only) {
        if (!may_stop_borrowing || each->queue != own_) consider(*each);
      }
      if (may_stop_borrowing) add_queue(own_);
    } else {
      for (const PlanQueue* queue : contest.definitions->queues) {
        if (queue->quota) add_queue(*queue->quota);
      }
    }
    // Only the priority of a gang and its work at risk count, and not its queue.
    for (Candidate& each : candidates()) each.is_new_borrower = false;
    if (policy_) add_candidates_of_policy();
    sort_candidates();
    if (may_stop_borrowing || (policy_ && policy_->attempts().size() > 1))
      set_attempts({true, false});
  }

  bool allows(Candidate& candidate, bool borrows) override {
    if (candidate.list >= kOfPolicy) {
      Candidate original = candidate;
      original.list -= kOfPolicy;
      const bool is_allowed = policy_->allows(original, borrows);
      candidate.reason = original.reason;
      return is_allowed;
    }
    candidate.reason = PreemptionReason::kRepair;
    if (!borrows_ || !borrows || !could_reclaim(candidate)) return true;
    *terms_.spares_owner = true;
    return false;
  }

  bool is_bound_by_smallest() const override { return true; }

  bool accepts(const Candidates& victims) override { return stays_fair(victims); }

  bool stays_fair(const Candidates& victims) const override {
    Candidates of_policy = victims;
    std::erase_if(of_policy, [](const Candidate* each) { return each->list < kOfPolicy; });
    return of_policy.empty() || policy_->stays_fair(of_policy);
  }

 private:
  /// This is added to the lists of the policy's rules.
  static constexpr std::uint8_t kOfPolicy = 1;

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
    return !ledger().fits_nominal(own_, demand().use);
  }

  void add_candidates_of_policy() {
    for (Candidate each : policy_->candidates()) {
      if (is_displaceable(*each.holder->admitted.workload, gang(), terms_.protected_gpus)) continue;
      each.list += kOfPolicy;
      candidates().push_back(each);
    }
  }

  /// Returns true if the candidate's eviction would let a victim take its quota back from the gang.
  bool could_reclaim(const Candidate& candidate) const {
    const Holder& holder = *candidate.holder;
    if (!may_reclaim_by_policy(holder)) return false;
    if (ledger().is_kai(holder.queue) || terms_.has_fair_sharing) return true;
    Overlay& overlay = *contest().overlay;
    overlay.move_quota(candidate, -1);
    const auto would_own_its_quota = [&](const Candidate* each) {
      return each->holder->queue == holder.queue && fits_own_side(*each);
    };
    // An earlier, smaller victim fits only once its queue has stopped borrowing.
    const bool could = would_own_its_quota(&candidate) ||
                       (!borrows_contested(holder.queue) &&
                        std::ranges::any_of(overlay.taken(), would_own_its_quota));
    overlay.move_quota(candidate, 1);
    return could;
  }

  bool may_reclaim_by_policy(const Holder& holder) const {
    const Workload& victim = *holder.admitted.workload;
    if (holder.queue == own_ || victim.never_preempts) return false;
    if (ledger().is_kai(holder.queue))
      return terms_.kai_reclaims && ledger().is_kai(own_) && gang().is_preemptible();
    return ledger().root(holder.queue) == ledger().root(own_) &&
           policy_allows(queue_of(holder).preemption.within_cohort, victim, gang());
  }

  /// Returns true if the quota of its queue, or of a cohort above it that does not have the gang,
  /// would carry the victim, which is off the books.
  bool fits_own_side(const Candidate& victim) const {
    QuotaUse use;
    for (const Held::Quota& part : victim.held->quota) use[part.column] += part.amount;
    const QuotaNode side = ledger().sides(own_, victim.holder->queue).second;
    for (QuotaNode at = victim.holder->queue;; at = *ledger().parent(at)) {
      const auto is_carried = [&](const auto& each) {
        return ledger().usage(at, each.first) + each.second <= ledger().subtree(at, each.first);
      };
      if (std::ranges::all_of(use, is_carried)) return true;
      if (at == side) return false;
    }
  }

  bool could_preempt_in_queue(const Holder& holder) const {
    const Workload& victim = *holder.admitted.workload;
    return holder.queue == own_ && !victim.never_preempts &&
           policy_allows(queue_of(holder).preemption.within_queue, victim, gang());
  }

  /// A gang that was admitted before the predecessor ended has not taken its room.
  std::int64_t kept_from_successor_until(const Holder& holder) const {
    const PredecessorPtr& predecessor = gang().status.predecessor;
    const bool is_older = is_continued(predecessor) && predecessor->displaces_older_from != 0 &&
                          holder.since < predecessor->ended &&
                          !contest().evicting->contains(holder.admitted.gang);
    return is_older ? predecessor->displaces_older_from : INT64_MIN;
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
    const std::int64_t until = std::max(kept_until(holder), kept_from_successor_until(holder));
    if (until > contest().now) {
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
  const std::unique_ptr<Rules> policy_;
  const QuotaNode own_;
  const bool borrows_;
};

}  // namespace

bool may_displace(const Workload& gang, std::int64_t protected_gpus) {
  return gang.has_protected_size(protected_gpus) && !gang.never_preempts && !gang.is_delegated;
}

bool is_displaceable(const Workload& victim, const Workload& gang, std::int64_t protected_gpus) {
  const bool is_guaranteed = victim.queue_is_kai && !victim.is_preemptible();
  const PredecessorPtr& predecessor = gang.status.predecessor;
  if (is_continued(predecessor) && victim.priority > predecessor->priority) return false;
  return victim.priority <= gang.priority && !victim.is_delegated && !is_guaranteed &&
         !victim.has_protected_size(protected_gpus);
}

std::unique_ptr<Rules> displacement_rules(const Contest& contest, const DisplacementTerms& terms,
                                          std::unique_ptr<Rules> policy) {
  return std::make_unique<DisplacementRules>(contest, terms, std::move(policy));
}

std::string displacement_warning(const Inventory& cluster, std::int64_t protected_gpus) {
  const bool is_built_in =
      protected_gpus == 0 || protected_gpus == config::general_profile().protected_gpus;
  if (is_built_in || cluster.has_queues) return {};
  return "replacement.protectedGpus has no effect while there is no queue, because only gangs in "
         "queues evict each other";
}

}  // namespace tessera::core
