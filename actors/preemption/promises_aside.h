// SPDX-License-Identifier: Apache-2.0
// PromisesAside: while it lives, no other queue borrows because of a promise.
//
// A promised gang has not started. If its quota counted as borrowed, a reclaim would stop running
// gangs of a queue that uses less than it owns. The reclaim waits instead, and withdraws the gang
// when it is admitted. The promised quota moves to the lowest cohort that both queues share, so the
// preemptor has no more quota available than before.
#pragma once

#include <vector>

#include "actors/cache/cluster_usage.h"

namespace tessera::core {

class PromisesAside {
 public:
  /// `usage` outlives this. `own` is the queue of the preemptor.
  PromisesAside(ClusterUsage& usage, QuotaNode own);
  PromisesAside(const PromisesAside&) = delete;
  PromisesAside& operator=(const PromisesAside&) = delete;
  ~PromisesAside();

 private:
  Ledger& ledger_;
  std::vector<Held::Quota> removed_, added_;
};

}  // namespace tessera::core
