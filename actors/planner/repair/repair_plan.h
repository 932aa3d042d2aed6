// SPDX-License-Identifier: Apache-2.0
// The turns of the admitted gangs that lack hosts. They come before all waiting gangs, but leave
// the room of promised preemptors alone (docs/internals/slots.md).
#pragma once

#include <functional>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

struct RepairPlan {
  std::vector<Replacement> replacements;
  /// There is one of these for each gang whose promise has begun, changed or ended.
  std::vector<RefusedWorkload> promises;

  bool has_victims() const;
  /// Returns true if it changes an admission or a promise.
  bool moves_gangs() const;
  /// Returns the state with these promises.
  PreemptionState applied_to(PreemptionState state) const;
};

/// Makes a gang hold another admission.
using ExchangeAdmission = std::function<void(GangId, const std::shared_ptr<const Admission>&)>;

/// `asked` is in queue order. The promises of the context are booked, and so are the new ones
/// afterwards.
RepairPlan plan_repairs(const PlanContext& context, std::span<const Replace> asked,
                        const ExchangeAdmission& exchange);

/// While it lives, the free nodes that open slots below a priority hold are available.
class YieldedNodes {
 public:
  YieldedNodes(const PlanContext& context, std::int64_t priority);
  YieldedNodes(const YieldedNodes&) = delete;
  YieldedNodes& operator=(const YieldedNodes&) = delete;
  ~YieldedNodes();

  bool empty() const { return gangs_.empty(); }

 private:
  const PlanContext& context_;
  std::vector<GangId> gangs_;
};

}  // namespace tessera::core
