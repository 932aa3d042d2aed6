// SPDX-License-Identifier: Apache-2.0
// The rules of KAI's actions reclaim, preempt and consolidation.
#include <algorithm>

#include "actors/preemption/rules.h"

namespace tessera::core {
namespace {

constexpr std::size_t kMostConsolidated = 16;

class KaiRules final : public Rules {
 public:
  KaiRules(const Contest& contest, KaiTerms terms)
      : Rules(contest),
        terms_(std::move(terms)),
        shares_(*terms_.shares),
        own_(demand().queue),
        step_(shares_.amounts_of(demand().use)) {
    if (terms_.action == config::kPreempt) {
      add_queue(own_);
    } else if (terms_.action == config::kReclaim
                   ? !exceeds(shares_.allocated(own_, step_), shares_.fair(own_))
                   : demand().workload->is_preemptible()) {
      for (const PlanQueue* queue : contest.definitions->queues) {
        if (queue->is_kai && queue->inactive == Reason::kNone) add_queue(*queue->quota);
      }
    }
    sort_candidates();
  }

  bool allows(Candidate& candidate, bool) override {
    candidate.reason = terms_.action == config::kReclaim   ? PreemptionReason::kReclaim
                       : terms_.action == config::kPreempt ? PreemptionReason::kPreempt
                                                           : PreemptionReason::kConsolidate;
    return terms_.action != config::kReclaim || may_reclaim(candidate.holder->queue);
  }

  bool accepts(const Candidates& victims) override {
    if (terms_.action == config::kConsolidate)
      return victims.size() <= kMostConsolidated && terms_.places_all(victims);
    if (terms_.action == config::kPreempt) return true;
    // A victim may have been allowed only after another one, which the search has spared since.
    Candidates in_order = victims;
    std::sort(in_order.begin(), in_order.end());
    return allows_in_turn(in_order, true) && stays_fair(victims);
  }

  bool stays_fair(const Candidates& victims) const override {
    return std::all_of(victims.begin(), victims.end(),
                       [&](const Candidate* each) { return stays_fair_to(*each); });
  }

 private:
  bool may_reclaim(QuotaNode queue) const {
    const auto [ours, theirs] = ledger().sides(own_, queue);
    const KaiAmounts held = shares_.allocated(theirs);
    // A parent without quota of its own must not keep a leaf from the quota that it deserves.
    const bool may_take_share = !contest().only_for_own_quota ||
                                !exceeds(shares_.allocated(own_, step_), shares_.deserved(own_));
    return (may_take_share && exceeds(held, shares_.allocatable(theirs))) ||
           (!exceeds(shares_.allocated(ours, step_), shares_.deserved(ours)) &&
            exceeds(held, shares_.deserved(theirs)));
  }

  /// Above its fair share, the preemptor's side must remain less served than the victim's.
  bool stays_fair_to(const Candidate& victim) const {
    const auto [ours, theirs] = ledger().sides(own_, victim.holder->queue);
    QuotaUse use;
    for (const Held::Quota& part : victim.held->quota) use[part.column] = part.amount;
    const KaiAmounts involved = shares_.amounts_of(use), we = shares_.allocated(ours, step_),
                     they = shares_.allocated(theirs);
    for (std::size_t r = 0; r < we.size(); ++r) {
      const std::int64_t our_share = shares_.fair(ours).at(r),
                         their_share = shares_.fair(theirs).at(r);
      if (involved.at(r) > 0 && we.at(r) > our_share && their_share > 0 &&
          Share{we.at(r), 1, our_share} >= Share{they.at(r), their_share})
        return false;
    }
    return true;
  }

  /// The nearest value at or above the victim's leaf, or for a reclaim its side of the tree.
  std::int64_t min_runtime(QuotaNode queue) const {
    const bool reclaims = terms_.action == config::kReclaim;
    return kai_min_runtime(shares_, ledger(), reclaims ? ledger().sides(own_, queue).second : queue,
                           terms_.action);
  }

  void add_queue(QuotaNode queue) {
    if (terms_.action == config::kReclaim && queue == own_) return;
    const std::int64_t protection = min_runtime(queue);
    for (const Holder& holder : contest().holders->of(queue)) {
      const Workload& workload = *holder.admitted.workload;
      if (terms_.action == config::kPreempt && holder.priority >= demand().workload->priority)
        return;
      const bool evicting = contest().evicting->contains(holder.admitted.gang);
      // A search cannot count the locks of gangs that are off the books.
      if (!workload.is_preemptible() ||
          (terms_.action == config::kConsolidate &&
           (evicting || workload.is_unmovable || asks_for_locks(workload))))
        continue;
      const std::int64_t until = topology::saturating_add(holder.since, protection);
      if (protection > 0 && !contest().only_surplus && until > contest().now && !evicting) {
        *terms_.retry_at = std::min(*terms_.retry_at, until);
      } else if (terms_.action == config::kConsolidate) {
        add_undivided(holder, 0);
      } else {
        add_candidate(holder, 0);
      }
    }
  }

  const KaiTerms terms_;
  const KaiShares& shares_;
  const QuotaNode own_;
  const KaiAmounts step_;
};

}  // namespace

std::int64_t kai_min_runtime(const KaiShares& shares, const Ledger& ledger, QuotaNode queue,
                             config::KaiAction action) {
  for (std::optional<QuotaNode> at = queue; at; at = ledger.parent(*at)) {
    const KaiQueueRecord& record = shares.record(*at);
    const auto& time =
        action == config::kReclaim ? record.reclaim_min_runtime : record.preempt_min_runtime;
    if (time) return *time;
  }
  return 0;
}

std::unique_ptr<Rules> kai_rules(const Contest& contest, KaiTerms terms) {
  return std::make_unique<KaiRules>(contest, std::move(terms));
}

}  // namespace tessera::core
