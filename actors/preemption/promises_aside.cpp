// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/promises_aside.h"

namespace tessera::core {

PromisesAside::PromisesAside(ClusterUsage& usage, QuotaNode own) : ledger_(usage.scratch_ledger()) {
  for (const auto& [gang, promised] : usage.promised()) {
    for (const Held::Quota& part : promised.quota) {
      if (part.queue == own) continue;
      const std::optional<QuotaNode> shared = ledger_.parent(ledger_.sides(own, part.queue).first);
      const std::int64_t before = shared ? ledger_.usage(*shared, part.column) : 0;
      ledger_.remove(part.queue, part.column, part.amount);
      removed_.push_back(part);
      if (!shared) continue;
      // The cohort sees less than the amount if a queue below it keeps some quota for itself.
      const std::int64_t seen = before - ledger_.usage(*shared, part.column);
      ledger_.add(*shared, part.column, seen);
      added_.push_back({*shared, part.column, seen});
    }
  }
}

PromisesAside::~PromisesAside() {
  for (const Held::Quota& part : added_) ledger_.remove(part.queue, part.column, part.amount);
  for (const Held::Quota& part : removed_) ledger_.add(part.queue, part.column, part.amount);
}

}  // namespace tessera::core
