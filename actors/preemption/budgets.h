// SPDX-License-Identifier: Apache-2.0
// Budgets: judges a set of victims by the disruption budgets that cover them, and narrows the next
// search if the set exceeds one (docs/internals/preemption.md). It serves one preemptor.
//
// After four such sets, gangs with a budget become the last candidates. After 16, all of this is
// repeated with the last resorts allowed. An evicted gang counts until it is gone, or for five
// seconds after its last pod began to terminate, because the status of the budget may arrive later
// than that of the pod.
#pragma once

#include <map>
#include <set>
#include <span>

#include "model/preemption.h"

namespace tessera::core {

class Budgets {
 public:
  /// `counts` outlives this object.
  explicit Budgets(const BudgetCounts& counts) : counts_(&counts) {}

  /// Counts the pods of a gang that is being evicted. `shed` is null if it loses all of them.
  void count_eviction(const Admitted& gang, const Admission* shed);
  /// From now on a suspension, or a reclaim where that is allowed, may exceed a budget.
  void allow_last_resort();

  /// Returns true if the victims may go. Otherwise it spares those that exceed a budget. A job that
  /// must be suspended loses all its pods, and not only its surplus.
  bool approve(std::span<Victim> victims);
  /// Returns true if the next search should leave the gang out. It loses at least that many pods.
  bool spares(const Admitted& gang, std::int64_t pods, bool is_of_other_queue) const;
  /// Returns true if the next search should take the gang after all that have no budget.
  bool defers(const Admitted& gang) const;
  /// Returns the name of the first budget that a set has exceeded, or an empty text.
  const std::string& exceeded() const { return exceeded_; }

 private:
  using Counts = std::map<std::string, std::int64_t>;  // These are pods by budget.

  bool may_exceed(const BudgetUse& budget, bool reclaims) const;

  const BudgetCounts* counts_;
  Counts pending_;
  std::set<GangId> spared_;
  std::string exceeded_;
  int refusals_ = 0;
  bool is_last_resort_ = false;
};

/// Returns false if no budget can object to the victims.
bool concerns_budgets(const Preemption& found);

}  // namespace tessera::core
