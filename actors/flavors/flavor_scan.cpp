// SPDX-License-Identifier: Apache-2.0
#include "actors/flavors/flavor_scan.h"

#include <algorithm>

namespace tessera::core {
namespace {

class ByVictims final : public ShortagePolicy {
 public:
  explicit ByVictims(const VictimOracle& victims) : victims_(victims) {}

  FlavorRank rank(const FlavorProblem& problem, const QuotaCheck& check) const override {
    const Ledger& ledger = *problem.ledger;
    const QuotaNode node = *problem.queue->quota;
    const std::int64_t wanted = check.wanted();
    const PreemptionPolicy& policy = problem.queue->preemption;
    const bool while_borrowing =
        policy.while_borrowing || victims_.displaces ||
        (victims_.fair_sharing && policy.within_cohort != PreemptionPolicy::Whom::kNever);
    // These are Kueue's policies. KAI reclaims by other rules.
    const bool may_preempt =
        !problem.queue->is_kai &&
        (ledger.nominal(node, *check.column) >= wanted ||
         ledger.stays_below_root(node, *check.column, wanted) || while_borrowing);
    if (const auto found =
            may_preempt && victims_.rank ? victims_.rank(problem, check) : std::nullopt)
      return *found;
    return {may_preempt ? FlavorFit::kNoCandidates : FlavorFit::kNone,
            ledger.borrowing_level(node, *check.column, wanted)};
  }

 private:
  const VictimOracle& victims_;
};

/// The members of a unit share its reasons, and each records what it takes.
void note(const UnitFinding& found, const FlavorChoice& choice, FlavorScan& scan) {
  for (const std::size_t i : found.pod_sets) {
    PodSetScan& pod_set = scan.pod_sets[i];
    pod_set.reasons = found.reasons;
    if (found.uncovered) {
      FlavorRejection& rejection = pod_set.reasons.emplace_back();
      rejection.kind = FlavorRejection::Kind::kUncovered;
      rejection.resource = *found.uncovered;
    }
    for (FlavorRejection& rejection : pod_set.reasons) rejection.pod_set = i;
    pod_set.unfit = found.unfit;
    pod_set.tried = found.tried;
    for (const auto& [resource, flavor] : choice.pod_sets[i].by_resource) {
      const UnitFinding::Taken& taken = found.taken.find(resource)->second;
      pod_set.has_flavors = true;
      pod_set.worst = std::min(pod_set.worst, taken.rank.fit);
      if (taken.rank.fit != FlavorFit::kFits) pod_set.lacking.push_back(resource);
      scan.record.stopped[{i, resource.id()}] = taken.stopped;
    }
  }
}

}  // namespace

FlavorScan scan_flavors(const FlavorProblem& problem, const ScanRecord& from,
                        const FlavorChoice* pinned, const VictimOracle& victims) {
  const ByVictims policy(victims);
  FlavorWalk walk(problem, {nullptr, &from, pinned, victims.level_first}, policy);
  FlavorScan scan;
  scan.pod_sets.resize(problem.workload->gang.pod_sets.size());
  while (const UnitFinding* found = walk.next()) note(*found, walk.choice(), scan);
  scan.choice = std::move(walk.choice());
  return scan;
}

}  // namespace tessera::core
