// SPDX-License-Identifier: Apache-2.0
// KeptQuota: the nominal quota of one queue that its gangs need in order to reclaim, while they are
// patient or wait for their victims. A later gang of the queue that took it would make them
// borrowers, which may evict nobody.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// Returns the quota that the preemptor needs, or nothing if it reclaims from nobody.
QuotaUse reclaimed_quota(const PlanContext& context, const Preemption& found, QuotaNode queue);

class KeptQuota {
 public:
  /// Returns what a gang would take. It is called only if an earlier gang keeps quota.
  using Use = std::function<QuotaUse()>;

  /// The window outlives this.
  explicit KeptQuota(const Window& window);

  /// The gangs of that shape keep this much each from now on. It may be empty.
  void note(const WindowItem& gang, const QuotaUse& own);
  /// Returns the gangs behind that position in the window that came first, and might need the quota
  /// of the gang there. Nobody has searched for their victims yet, as in a new engine.
  std::vector<std::size_t> unknown_rivals(const PlanContext& context, const PlanQueue& queue,
                                          std::size_t at) const;
  /// The gang is admitted, or has a promise.
  void note_start(const WindowItem& gang);
  /// Returns an earlier gang whose quota the gang would take, or null.
  const Workload* owner_of(const PlanContext& context, const PlanQueue& queue,
                           const WindowItem& gang, const Use& use) const;

 private:
  struct Owners {
    const WindowItem* first = nullptr;
    std::int64_t count = 1;
    QuotaUse own = {};
  };

  const Window* window_;
  std::map<std::uint32_t, Owners> by_shape_;
  std::set<std::uint32_t> without_claim_;  // These shapes are known to keep nothing.
};

}  // namespace tessera::core
