// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/budgets.h"

#include <algorithm>

namespace tessera::core {
namespace {

const std::vector<BudgetUse>& budgets_of(const Admitted& gang) {
  return gang.workload->status.budgets;
}

std::int64_t disrupted_pods(const BudgetUse& budget, const Admission* shed) {
  return shed == nullptr ? budget.pods : std::min(budget.pods, shed->pods());
}

}  // namespace

void Budgets::count_eviction(const Admitted& gang, const Admission* shed) {
  for (const BudgetUse& each : budgets_of(gang)) pending_[each.name] += disrupted_pods(each, shed);
}

void Budgets::allow_last_resort() {
  is_last_resort_ = true;
  spared_.clear();
  refusals_ = 0;
}

bool Budgets::may_exceed(const BudgetUse& budget, bool reclaims) const {
  return is_last_resort_ && (budget.can_suspend || (reclaims && budget.yields_to_reclaim));
}

bool Budgets::approve(std::span<Victim> victims) {
  Counts used = pending_;
  for (const Victim& victim : victims) {
    for (const BudgetUse& each : budgets_of(victim.held))
      used[each.name] += victim.already ? 0 : disrupted_pods(each, victim.shed.get());
  }
  // The pods of a suspended job use its budgets up too.
  for (Victim& victim : victims) {
    const std::vector<BudgetUse>& own = budgets_of(victim.held);
    const bool must_suspend = std::any_of(own.begin(), own.end(), [&](const BudgetUse& each) {
      return used[each.name] > each.allowed_by(*counts_) && may_exceed(each, false);
    });
    if (!must_suspend) continue;
    for (const BudgetUse& each : own)
      used[each.name] += each.pods - disrupted_pods(each, victim.shed.get());
    victim.shed = nullptr;
  }
  bool is_approved = true;
  for (auto victim = victims.rbegin(); victim != victims.rend(); ++victim) {
    const std::vector<BudgetUse>& own = budgets_of(victim->held);
    const bool reclaims = reclaims_quota(victim->reason);
    const auto blocking = std::find_if(own.begin(), own.end(), [&](const BudgetUse& each) {
      return used[each.name] > each.allowed_by(*counts_) && !may_exceed(each, reclaims);
    });
    const bool needs_deletion =
        victim->held.workload->status.protection == Protection::kUnlessReclaimed;
    const bool may_go =
        needs_deletion ? is_last_resort_ && reclaims : victim->already || blocking == own.end();
    if (may_go) continue;
    if (exceeded_.empty() && blocking != own.end()) exceeded_ = blocking->name;
    for (const BudgetUse& each : own) used[each.name] -= disrupted_pods(each, victim->shed.get());
    spared_.insert(victim->held.gang);
    is_approved = false;
  }
  refusals_ += is_approved ? 0 : 1;
  return is_approved;
}

bool Budgets::spares(const Admitted& gang, std::int64_t pods, bool is_of_other_queue) const {
  const auto is_exceeded_alone = [&](const BudgetUse& each) {
    const std::int64_t pending = pending_.contains(each.name) ? pending_.at(each.name) : 0;
    return pods > 0 && pending + std::min(pods, each.pods) > each.allowed_by(*counts_) &&
           !may_exceed(each, is_of_other_queue);
  };
  return spared_.contains(gang.gang) ||
         std::any_of(budgets_of(gang).begin(), budgets_of(gang).end(), is_exceeded_alone);
}

/// Sparing the pods of a large service one by one would use up all searches.
bool Budgets::defers(const Admitted& gang) const {
  constexpr int kSearchesInUsualOrder = 4;
  return refusals_ >= kSearchesInUsualOrder && !budgets_of(gang).empty();
}

bool concerns_budgets(const Preemption& found) {
  return std::any_of(found.victims.begin(), found.victims.end(), [](const Victim& each) {
    const WorkloadStatus& status = each.held.workload->status;
    return !status.budgets.empty() || status.protection == Protection::kUnlessReclaimed;
  });
}

}  // namespace tessera::core
