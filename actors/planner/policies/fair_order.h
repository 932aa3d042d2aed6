// SPDX-License-Identifier: Apache-2.0
// The order of the heads of queues under Kueue's fair sharing and under KAI's shares.
#pragma once

#include "actors/planner/policies/preemptor.h"
#include "actors/quota/tournament.h"

namespace tessera::core {

/// A head as the order sees it.
struct Contender {
  const Workload* workload = nullptr;
  QuotaNode queue{};
  std::int64_t since = 0;  // QueueOrder
  QuotaUse use = {};       // what it would take, if its flavors are known
};

/// Entries are positions in `contenders`. All three outlive the tournament.
Tournament fair_order(const PlanContext& context, Preemptor& preemptor,
                      const std::vector<Contender>& contenders);

}  // namespace tessera::core
