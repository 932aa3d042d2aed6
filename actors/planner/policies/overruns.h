// SPDX-License-Identifier: Apache-2.0
// Overruns: the admitted gangs that Tessera can stop at their time limit, and which of those that
// have passed it keep a waiting gang from starting (docs/reference/guarantees.md).
//
// One owner: PlannerState. Only gangs in a Kubernetes cluster have such a limit.
#pragma once

#include <map>
#include <unordered_map>

#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

class Overruns final : public UsageWatcher {
 public:
  /// `usage` outlives this. It is watched from the first review() on.
  explicit Overruns(ClusterCache& usage) : usage_(usage) {}

  /// Fills Plan::overdue, and asks for a further turn of all refused gangs at the next limit.
  void review(const PlanContext& context, Plan& plan);

  void came(const Admitted& gang, const Held& held) override;
  void goes(GangId gang) override;
  void changed(const std::function<void(ClusterUsage&)>&) override {}
  void invalidated() override {}

 private:
  using Ends = std::map<std::pair<std::int64_t, GangId>, const Held*>;

  void add_blockers(const PlanContext& context, const Workload& waiting,
                    Ends::const_iterator in_time, std::vector<GangId>& blockers) const;

  ClusterCache& usage_;
  bool is_watching_ = false;
  std::int64_t now_ = 0;
  Ends by_end_;
  std::unordered_map<GangId, Ends::iterator> by_gang_;
};

}  // namespace tessera::core
