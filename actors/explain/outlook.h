// SPDX-License-Identifier: Apache-2.0
// StartOutlook: the reservations among gangs that wait, and when each of these gangs should start.
//
// Made on request after a run, on the planner's books, which must not change while it is used.
#pragma once

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "actors/planner/policies/backfill.h"

namespace tessera::core {

class StartOutlook {
 public:
  StartOutlook(const PlanContext& context, const std::vector<Waiting>& waiting);
  StartOutlook(const StartOutlook&) = delete;
  StartOutlook& operator=(const StartOutlook&) = delete;

  std::vector<ReservedHosts> reserved() const;
  /// Adds the start of a gang that waits for that reason, and what a reservation means for it.
  void explain(const Waiting& gang, Reason reason, Evidence& evidence);

 private:
  /// Nothing: no queue would try it.
  std::optional<Blocked> candidate(const Waiting& gang) const;
  EstimatedStart described(const ExpectedStart& start) const;
  void explain_held_back(const Blocked& gang, Evidence& evidence);

  const PlanContext context_;
  Backfill& backfill_;
};

}  // namespace tessera::core
