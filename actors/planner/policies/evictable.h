// SPDX-License-Identifier: Apache-2.0
// Whom a gang could evict at most under Kueue's rules, whatever flavors and counts it gets. These
// bounds cost far less than a search for victims, and rule out those that must fail.
#pragma once

#include <functional>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// Returns the gangs that the policy puts within reach. Other queues count only while they borrow.
Evictable evictable_by_policy(const Ledger& ledger, const Workload& gang, QuotaNode queue,
                              const PreemptionPolicy& policy);

/// Returns false if the gang's own queue has no gang that it may evict.
bool has_own_candidates(const PlanContext& context, const Workload& gang, const PlanQueue& queue);

/// Returns false if the gang would lack quota even without the `claimed` gangs and those of its own
/// queue that it may evict.
bool own_queue_frees_enough(const PlanContext& context, const Workload& gang,
                            const PlanQueue& queue, const std::set<GangId>& claimed);

/// Returns the cells that reservations keep the gang off, in ascending order.
using ClosedCells = std::function<std::vector<topology::CellId>()>;
/// The same for room. It is true if these gangs are so many that RoomLimits costs less.
bool own_queue_frees_room(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                          const std::set<GangId>& claimed, const ClosedCells& closed);

/// Returns false if no gang of another queue can be a victim, even when the `claimed` gangs are
/// gone. That is so if nobody else borrows, or if the gang would borrow from the whole cohort tree,
/// whomever of its own queue it evicts, and its policy does not let it evict while it borrows.
bool may_evict_from_cohort(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                           const std::set<GangId>& claimed);

/// Returns true if the gang could stay within the quota of its queue or of a cohort below the root,
/// and other queues borrow.
bool has_lent_quota(const PlanContext& context, const Workload& gang, const PlanQueue& queue,
                    const std::set<GangId>& claimed);

/// Says that the borrowers would not free the room that the gang needs.
std::string vain_reclaim_text(const PlanContext& context, const Workload& gang,
                              const PlanQueue& queue);

/// Returns what the gang takes at least of the resources that have only one flavor.
QuotaUse certain_use(const PlanContext& context, const Workload& gang, const PlanQueue& queue);
/// Returns true if the gang may reclaim without first evicting gangs of its own queue.
bool reclaims_without_own_victims(const PlanContext& context, const Workload& gang,
                                  const PlanQueue& queue);

/// Returns an empty text unless the gang stays within its queue's quota of GPUs, but may not
/// reclaim them because it would borrow another resource.
std::string borrowed_resource_text(const PlanContext& context, const Workload& gang,
                                   const PlanQueue& queue);

}  // namespace tessera::core
