// SPDX-License-Identifier: Apache-2.0
// KaiGuarantees: the shares of the KAI Queues in one plan, and how much of what they deserve is
// left for gangs that are not preemptible. The Preemptor of the plan owns it.
#pragma once

#include "actors/planner/evaluation/plan.h"
#include "actors/preemption/overlay.h"
#include "actors/quota/kai_shares.h"

namespace tessera::core {

class KaiGuarantees {
 public:
  /// The context outlives this.
  explicit KaiGuarantees(const PlanContext& context);

  const KaiShares& shares();
  /// Says why a gang that is not preemptible exceeds what its Queues deserve, or is empty.
  std::string fault(const Workload& workload, const PlanQueue& queue,
                    const PodSetDecisions& pod_sets);
  /// Returns how much more such a gang may take. It is empty for any other gang.
  QuotaUse left(const Workload& workload, const PlanQueue& queue);
  void note_promise(GangId gang, const Workload& workload, const PlanQueue& queue,
                    std::shared_ptr<const Promise> promise) {
    if (is_needed(workload, queue)) promises_[gang] = std::move(promise);
  }

 private:
  ClusterUsage& books() const { return context_.worlds->current(); }
  bool is_needed(const Workload& workload, const PlanQueue& queue) const;
  KaiAmounts left(QuotaNode node);

  const PlanContext& context_;
  std::optional<KaiShares> shares_;
  /// The promises of gangs that are not preemptible, with those of this plan.
  std::map<GangId, std::shared_ptr<const Promise>> promises_;
};

}  // namespace tessera::core
