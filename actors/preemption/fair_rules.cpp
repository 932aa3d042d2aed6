// SPDX-License-Identifier: Apache-2.0
// Kueue's rules of fair sharing. Shares are those with the preemptor's usage added.
#include <algorithm>
#include <ranges>

#include "actors/preemption/rules.h"

namespace tessera::core {
namespace {

using config::FairStrategy;

class FairRules final : public Rules {
 public:
  FairRules(const Contest& contest, const PreemptionPolicy& policy,
            std::span<const FairStrategy> strategies, FairShares& shares)
      : Rules(contest),
        strategies_(strategies),
        shares_(shares),
        own_(demand().queue),
        within_nominal_(stays_within_nominal()) {
    for (std::optional<QuotaNode> at = own_; at; at = ledger().parent(*at)) own_path_.insert(*at);
    // The queues take turns, so the order between them is rarely needed.
    for (const QuotaNode queue : queues_in_reach(policy)) {
      const std::size_t first = candidates().size();
      add_candidates(queue, queue == own_ ? policy.within_queue : policy.within_cohort,
                     queue == own_ ? 1 : 0);
      sort_candidates(first);
    }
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
    for (Candidate& each : std::views::reverse(candidates()))
      first[each.holder->queue].push_back(&each);
    for (pruned_.clear(); const std::optional<QuotaNode> queue = next_queue(first);) {
      if (take_one(first.at(*queue), second[*queue]) && contest().overlay->fits(true)) return true;
    }
    if (strategies_.size() < 2) return false;
    for (pruned_.clear(); const std::optional<QuotaNode> queue = next_queue(second);) {
      pruned_.insert(*queue);
      if (take_if(strategies_[1], *second.at(*queue).back()) && contest().overlay->fits(true))
        return true;
    }
    return false;
  }

 private:
  using Waiting = std::map<QuotaNode, Candidates>;  // The next of each queue is the last.

  /// Takes the next candidate of a queue that the first strategy permits. The second strategy gets
  /// only the first that is passed over.
  bool take_one(Candidates& own, Candidates& passed_over) {
    std::vector<const Held*> too_large;
    while (!own.empty()) {
      Candidate& next = *own.back();
      own.pop_back();
      const auto is_equal = [&](const Held* other) { return other->quota == next.held->quota; };
      if (std::ranges::any_of(too_large, is_equal)) continue;
      if (take_if(strategies_[0], next)) return true;
      if (passed_over.empty()) passed_over.push_back(&next);
      if (too_large.size() < kMostSizes && !has_just_evicted(*next.holder, contest()))
        too_large.push_back(next.held);
    }
    return false;
  }
  static constexpr std::size_t kMostSizes = 16;

  bool stays_within_nominal() const {
    const AssumedQuota assumed(ledger(), own_, demand().use);
    return !borrows_contested(own_);
  }

  /// Goes up from the preemptor, and supposes that all gangs in reach so far are gone. That gives
  /// the lowest share of its side, and no strategy evicts from a side whose share is lower still.
  /// The result is empty if the preemptor would lack quota in the end.
  std::vector<QuotaNode> queues_in_reach(const PreemptionPolicy& policy) {
    std::vector<QuotaNode> queues;
    std::vector<Held::Quota> freed;
    const auto reach = [&](QuotaNode queue, PreemptionPolicy::Whom whom) {
      queues.push_back(queue);
      for (const auto& [column, amount] :
           evictable_quota(*contest().holders, *demand().workload, queue, whom)) {
        freed.push_back({queue, column, std::min(amount, ledger().usage(queue, column))});
        ledger().remove(queue, column, freed.back().amount);
      }
    };
    reach(own_, policy.within_queue);
    const bool needs_share = contest().skips_hopeless && !within_nominal_;
    const bool leaves_queue = policy.within_cohort != PreemptionPolicy::Whom::kNever &&
                              !(needs_share && contest().only_for_own_quota);
    for (QuotaNode ours = own_; leaves_queue && ledger().has_parent(ours);
         ours = *ledger().parent(ours)) {
      const Share lowest = share_with_preemptor(ours);
      std::vector<QuotaNode> open(std::from_range, ledger().children(*ledger().parent(ours)));
      std::erase_if(open, [&](QuotaNode theirs) {
        return theirs == ours || (needs_share && shares_.of(theirs) < lowest);
      });
      while (!open.empty()) {
        const QuotaNode node = open.back();
        open.pop_back();
        if (borrows_contested(node)) reach(node, policy.within_cohort);
        open.append_range(ledger().children(node));
      }
    }
    if (contest().skips_hopeless && !contest().overlay->has_quota(true)) queues.clear();
    for (const Held::Quota& part : freed) ledger().add(part.queue, part.column, part.amount);
    return queues;
  }

  Share share_with_preemptor(QuotaNode node) {
    const AssumedQuota assumed(ledger(), own_, demand().use);
    return shares_.of(node);
  }

  /// The preemptor's usage is in the ledger.
  bool permits(FairStrategy strategy, Candidate& candidate) {
    using enum PreemptionReason;
    const QuotaNode queue = candidate.holder->queue;
    candidate.reason = queue == own_     ? kInClusterQueue
                       : within_nominal_ ? kInCohortReclamation
                                         : kInCohortFairSharing;
    if (candidate.reason != kInCohortFairSharing) return true;
    // Shares can hand the room back and forth, so this gang's victims would have gone in vain.
    if (contest().only_for_own_quota || has_just_evicted(*candidate.holder, contest()))
      return false;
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
          own == waiting.end() || own->second.empty() ? nullptr : own->second.back();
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
  const bool within_nominal_;
};

}  // namespace

std::unique_ptr<Rules> fair_rules(const Contest& contest, const PreemptionPolicy& policy,
                                  std::span<const FairStrategy> strategies, FairShares& shares) {
  return std::make_unique<FairRules>(contest, policy, strategies, shares);
}

}  // namespace tessera::core
