// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/fair_order.h"

#include <algorithm>

namespace tessera::core {
namespace {

Tournament::Bid kueue_bid(Ledger& ledger, FairShares& shares, QuotaNode node,
                          const Contender& head) {
  const AssumedQuota assumed(ledger, head.queue, head.use);
  const bool borrows = std::any_of(head.use.begin(), head.use.end(), [&](const auto& each) {
    return each.second > 0 && ledger.borrows(node, each.first);
  });
  return {{borrows ? 1 : 0}, shares.of(node), {}, {-head.workload->priority, head.since}};
}

/// The use of a resource of which a queue may keep nothing counts a thousandfold.
Share dominant_share(const KaiAmounts& held, const KaiAmounts& allocatable) {
  Share most;
  for (std::size_t r = 0; r < held.size(); ++r) {
    most =
        std::max(most, allocatable.at(r) > 0 ? Share{held.at(r), allocatable.at(r)}
                                             : Share{topology::saturating_mul(held.at(r), 1000)});
  }
  return most;
}

Tournament::Bid kai_bid(const KaiShares& shares, QuotaNode node, const Workload& workload) {
  Amounts job;
  for (std::size_t p = 0; p < workload.quota_requests.size(); ++p)
    job.add(workload.quota_requests[p].times(workload.gang.pod_sets[p].count));
  const KaiAmounts held = shares.allocated(node), with = shares.allocated(node, kai_amounts(job)),
                   allocatable = shares.allocatable(node);
  bool is_over = true, uses_forbidden = false;
  for (std::size_t r = 0; r < held.size(); ++r) {
    is_over = is_over && held.at(r) > shares.fair(node).at(r);
    uses_forbidden = uses_forbidden || (allocatable.at(r) == 0 && with.at(r) > 0);
  }
  return {{is_over ? 1 : 0, exceeds(with, shares.deserved(node)) ? 1 : 0,
           -shares.record(node).priority, uses_forbidden ? 1 : 0},
          dominant_share(with, allocatable),
          dominant_share(held, allocatable),
          {allocatable[2], allocatable[0], allocatable[1], static_cast<std::int64_t>(node)}};
}

}  // namespace

Tournament fair_order(const PlanContext& context, Preemptor& preemptor,
                      const std::vector<Contender>& contenders) {
  Ledger& ledger = context.worlds->current().scratch_ledger();
  return {ledger, [&](QuotaNode node, std::size_t entry) {
            return ledger.is_kai(node)
                       ? kai_bid(preemptor.guarantees().shares(), node, *contenders[entry].workload)
                       : kueue_bid(ledger, preemptor.fair_shares(), node, contenders[entry]);
          }};
}

}  // namespace tessera::core
