// SPDX-License-Identifier: Apache-2.0
#include "model/gang_facts.h"

namespace tessera::core {

const FinishedPods& GangFacts::finished_of(const std::string& pod_set) const {
  static const FinishedPods kNone;
  const auto found =
      std::partition_point(finished.begin(), finished.end(),
                           [&](const FinishedPods& each) { return each.pod_set < pod_set; });
  return found != finished.end() && found->pod_set == pod_set ? *found : kNone;
}

bool GangFacts::can_stop() const {
  return protection != Protection::kFull &&
         std::all_of(budgets.begin(), budgets.end(), [](const BudgetUse& each) {
           const bool is_shared = each.allowed == BudgetUse::kShared;
           return each.can_suspend || (is_shared ? !each.is_exceeded : each.pods <= each.allowed);
         });
}

std::int64_t GangFacts::enforced_limit(std::int64_t present) const {
  const bool was_raised = present == 0 || present > admitted_limit;
  return smaller_limit(max_exec_time, was_raised ? admitted_limit : 0);
}

}  // namespace tessera::core
