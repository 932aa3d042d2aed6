// SPDX-License-Identifier: Apache-2.0
// Kueue's rules of fair sharing. Shares are those with the preemptor's usage added.
#include <algorithm>
#include <deque>

#include "actors/preemption/rules.h"

namespace tessera::core {
namespace {

using config::FairStrategy;

class FairRules final : public Rules {
 public:
  FairRules(const Contest& contest, const PreemptionPolicy& policy,
            std::span<const FairStrategy> strategies, FairShares& shares)
      : Rules(contest), strategies_(strategies), shares_(shares), own_(demand().queue) {
    add_candidates(own_, policy.within_queue, 1);
    for (std::vector open{ledger().root(own_)};
         policy.within_cohort != PreemptionPolicy::Whom::kNever && !open.empty();) {
      const QuotaNode node = open.back();
      open.pop_back();
      if (node != own_ && borrows_contested(node)) add_candidates(node, policy.within_cohort, 0);
      open.insert(open.end(), ledger().children(node).begin(), ledger().children(node).end());
    }
    sort_candidates();
    for (std::optional<QuotaNode> at = own_; at; at = ledger().parent(*at)) own_path_.insert(*at);
    const AssumedQuota assumed(ledger(), own_, demand().use);
    within_nominal_ = !borrows_contested(own_);
  }

  bool allows(Candidate& candidate, bool) override {
    const AssumedQuota assumed(ledger(), own_, demand().use);
    for (QuotaNode at = candidate.holder->queue; !own_path_.contains(at);
         at = *ledger().parent(at)) {
      if (!shares_.of(at).borrows) return false;
    }
    return std::any_of(strategies_.begin(), strategies_.end(),
                       [&](FairStrategy each) { return permits(each, candidate); });
  }

  bool take_until_fit(bool) override {
    Waiting first, second;
    for (Candidate& each : candidates()) first[each.holder->queue].push_back(&each);
    for (pruned_.clear(); const std::optional<QuotaNode> queue = next_queue(first);) {
      for (std::deque<Candidate*>& own = first.at(*queue); !own.empty();) {
        Candidate& next = *own.front();
        own.pop_front();
        if (!take_if(strategies_[0], next)) {
          second[*queue].push_back(&next);
          continue;
        }
        if (contest().overlay->fits(true)) return true;
        break;
      }
    }
    if (strategies_.size() < 2) return false;
    for (pruned_.clear(); const std::optional<QuotaNode> queue = next_queue(second);) {
      pruned_.insert(*queue);
      if (take_if(strategies_[1], *second.at(*queue).front()) && contest().overlay->fits(true))
        return true;
    }
    return false;
  }

 private:
  using Waiting = std::map<QuotaNode, std::deque<Candidate*>>;

  /// The preemptor's usage is in the ledger.
  bool permits(FairStrategy strategy, Candidate& candidate) {
    using enum PreemptionReason;
    const QuotaNode queue = candidate.holder->queue;
    candidate.reason = queue == own_     ? kInClusterQueue
                       : within_nominal_ ? kInCohortReclamation
                                         : kInCohortFairSharing;
    if (candidate.reason != kInCohortFairSharing) return true;
    if (contest().only_for_own_quota) return false;
    // Shares can hand the room back and forth, so this gang's victims would have gone in vain.
    const NewAdmissions* recent = contest().new_admissions;
    if (recent != nullptr && recent->has_evicted_for(candidate.holder->admitted.gang)) return false;
    const auto [ours, theirs] = ledger().sides(own_, queue);
    if (strategy == FairStrategy::kInitialShare) return shares_.of(ours) < shares_.of(theirs);
    contest().overlay->move_quota(candidate, -1);
    const Share without = shares_.of(theirs);
    contest().overlay->move_quota(candidate, 1);
    return shares_.of(ours) <= without;
  }

  bool take_if(FairStrategy strategy, Candidate& candidate) {
    const AssumedQuota assumed(ledger(), own_, demand().use);
    if (!permits(strategy, candidate)) return false;
    contest().overlay->take_off(candidate);
    return true;
  }

  /// From the root down, by the highest share.
  std::optional<QuotaNode> next_queue(const Waiting& waiting) {
    const QuotaNode root = ledger().root(own_);
    const AssumedQuota assumed(ledger(), own_, demand().use);
    for (QuotaNode at = root; !pruned_.contains(root);) {
      const auto own = waiting.find(at);
      if (own != waiting.end() && !own->second.empty()) return at;
      const std::optional<QuotaNode> child = highest_child(at, waiting);
      if (!child) pruned_.insert(at);
      at = child.value_or(root);
    }
    return std::nullopt;
  }

  /// Of equal shares a cohort comes first, and then the queue with the first candidate.
  std::optional<QuotaNode> highest_child(QuotaNode cohort, const Waiting& waiting) {
    std::optional<QuotaNode> best;
    Share highest;
    const Candidate* first = nullptr;  // of `best`, if that is a queue
    for (const QuotaNode child : ledger().children(cohort)) {
      const auto own = waiting.find(child);
      const Candidate* next =
          own == waiting.end() || own->second.empty() ? nullptr : own->second[0];
      if ((next == nullptr && ledger().children(child).empty()) || pruned_.contains(child))
        continue;
      const Share share = shares_.of(child);
      if (!share.borrows && !own_path_.contains(child)) {
        pruned_.insert(child);
      } else if (!best || share > highest ||
                 (share == highest &&
                  (next == nullptr || (first != nullptr && goes_before(*next, *first))))) {
        best = child;
        highest = share;
        first = next;
      }
    }
    return best;
  }

  const std::span<const FairStrategy> strategies_;
  FairShares& shares_;
  const QuotaNode own_;
  std::set<QuotaNode> own_path_, pruned_;
  bool within_nominal_ = false;
};

}  // namespace

std::unique_ptr<Rules> fair_rules(const Contest& contest, const PreemptionPolicy& policy,
                                  std::span<const FairStrategy> strategies, FairShares& shares) {
  return std::make_unique<FairRules>(contest, policy, strategies, shares);
}

}  // namespace tessera::core
