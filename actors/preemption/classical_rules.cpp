// SPDX-License-Identifier: Apache-2.0
// Kueue's rules without fair sharing.
#include <algorithm>

#include "actors/preemption/rules.h"

namespace tessera::core {
namespace {

class ClassicalRules final : public Rules {
 public:
  ClassicalRules(const Contest& contest, const PreemptionPolicy& policy)
      : Rules(contest), policy_(policy) {
    add_candidates(demand().queue, policy.within_queue, kOwn);
    const std::size_t own = candidates().size();
    if (policy.within_cohort != PreemptionPolicy::Whom::kNever) add_others();
    const bool has_others = candidates().size() > own;
    const bool has_advantage =
        std::any_of(candidates().begin(), candidates().end(),
                    [](const auto& each) { return each.list == kHierarchical; });
    sort_candidates();
    // Within the nominal quota, both attempts are the same.
    if (contest.skips_hopeless && ledger().fits_nominal(demand().queue, demand().use)) return;
    if (!has_others || (!policy.while_borrowing && !is_below_nominal())) return;
    const bool borrows_first = policy.while_borrowing || has_advantage;
    set_attempts({borrows_first, !borrows_first});
  }

  bool allows(Candidate& candidate, bool borrows) override {
    using enum PreemptionReason;
    const Holder& holder = *candidate.holder;
    candidate.reason = candidate.list == kOwn ? kInClusterQueue : kInCohortReclamation;
    if (candidate.list == kOwn) return true;
    if (candidate.list == kByPriority) {
      if (policy_.while_borrowing && holder.priority < demand().workload->priority &&
          holder.priority <= policy_.highest_priority) {
        candidate.reason = kInCohortReclaimWhileBorrowing;
      } else if (borrows) {
        return false;
      }
    }
    // It ends in any case, also if its queue borrows nothing without the other victims.
    if (candidate.evicting && contest().victims != config::Victims::kKueue) return true;
    const QuotaNode side = ledger().sides(demand().queue, holder.queue).second;
    for (QuotaNode at = holder.queue; borrows_contested(at); at = *ledger().parent(at)) {
      if (at == side) return true;
    }
    return false;
  }

 private:
  enum List : std::uint8_t { kHierarchical, kByPriority, kOwn };

  bool is_below_nominal() const {
    return std::ranges::all_of(demand().contested, [&](QuotaColumn column) {
      return ledger().usage(demand().queue, column) < ledger().nominal(demand().queue, column);
    });
  }

  /// Returns true if the preemptor would exceed its nominal quota even without all candidates.
  bool must_borrow() {
    QuotaUse rest = demand().use;
    for (const Candidate& each : candidates()) {
      for (const Held::Quota& part : each.held->quota) {
        if (const auto use = rest.find(part.column); use != rest.end()) use->second -= part.amount;
      }
    }
    return !ledger().fits_nominal(demand().queue, rest);
  }

  /// A preemptor has the advantage over the gangs outside a subtree whose quota can carry it. The
  /// candidates so far are those of its own queue.
  void add_others() {
    const bool needs_advantage = contest().skips_hopeless && !policy_.while_borrowing &&
                                 (!is_below_nominal() || must_borrow());
    QuotaUse rest = demand().use;
    bool advantage = false;
    for (QuotaNode from = demand().queue; ledger().has_parent(from);
         from = *ledger().parent(from)) {
      bool carries = true;
      for (auto& [column, amount] : rest) {
        carries = carries && topology::saturating_add(ledger().usage(from, column), amount) <=
                                 ledger().subtree(from, column);
        amount = std::max<std::int64_t>(0, amount - ledger().local_free(from, column));
      }
      advantage = advantage || carries;
      if (needs_advantage && !advantage) continue;
      const std::span<const QuotaNode> siblings = ledger().children(*ledger().parent(from));
      for (std::vector open(siblings.begin(), siblings.end()); !open.empty();) {
        const QuotaNode node = open.back();
        open.pop_back();
        if (node == from || !borrows_contested(node)) continue;
        add_candidates(node, policy_.within_cohort, advantage ? kHierarchical : kByPriority);
        open.insert(open.end(), ledger().children(node).begin(), ledger().children(node).end());
      }
    }
  }

  const PreemptionPolicy policy_;
};

}  // namespace

std::unique_ptr<Rules> classical_rules(const Contest& contest, const PreemptionPolicy& policy) {
  PreemptionPolicy allowed = policy;
  allowed.while_borrowing = policy.while_borrowing && !contest.only_for_own_quota;
  return std::make_unique<ClassicalRules>(contest, allowed);
}

}  // namespace tessera::core
