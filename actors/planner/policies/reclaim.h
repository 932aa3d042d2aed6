// SPDX-License-Identifier: Apache-2.0
// Whether one waiting gang has a right to the quota that another would borrow. Backfill asks this
// of the holder of a reservation.
#pragma once

#include <utility>
#include <vector>

#include "actors/planner/evaluation/plan.h"
#include "actors/quota/kai_shares.h"

namespace tessera::core {

/// The queue and the cohorts above it that exceed their own quota, each with the column.
using Borrowed = std::vector<std::pair<QuotaNode, QuotaColumn>>;

/// Returns what would be borrowed if the queue admitted these pods. The ledger stays as it is.
Borrowed borrowed_by(const PlanContext& context, Ledger& ledger, const PlanQueue& queue,
                     const std::vector<PodSetDecision>& pod_sets);

/// Returns true if `owner` fits its queue's own quota now, and the borrower would take some of
/// that.
bool owns_borrowed_quota(const PlanContext& context, const Workload& owner,
                         const Borrowed& borrowed);

/// A holder at the time of its reserved start.
struct FutureBorrower {
  const Workload& workload;
  const std::vector<PodSetDecision>& pod_sets;
  const Borrowed& borrowed;
  Ledger& quota;                         // It does not include the borrower, and stays as it is.
  std::optional<KaiShares>& kai_shares;  // This is a cache for further calls.
};

/// Returns true if the gang's share would let it evict the borrower.
bool could_evict_for_share(const PlanContext& context, const Workload& gang,
                           const FutureBorrower& borrower);

/// Returns the quota that a queue or cohort has without borrowing.
std::int64_t own_quota(const PlanContext& context, QuotaNode node, QuotaColumn column);

}  // namespace tessera::core
