// SPDX-License-Identifier: Apache-2.0
// Whether one waiting gang could evict another as soon as that one starts, because it would borrow
// the quota of the first. Backfill asks this of the holder of a reservation.
#pragma once

#include <utility>
#include <vector>

#include "actors/planner/plan.h"

namespace tessera::core {

/// The queue and the cohorts above it that exceed their own quota, each with the column.
using Borrowed = std::vector<std::pair<QuotaNode, QuotaColumn>>;

/// Returns what would be borrowed if the queue admitted these pods. The ledger stays as it is.
Borrowed borrowed_by(const PlanContext& context, Ledger& ledger, const PlanQueue& queue,
                     const std::vector<PodSetDecision>& pod_sets);

/// Returns true if `owner` fits its queue's own quota now, and may take that back from `borrower`.
bool could_reclaim(const PlanContext& context, const Workload& owner, const Workload& borrower,
                   const Borrowed& borrowed);

}  // namespace tessera::core
