// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/rules.h"

#include <algorithm>

namespace tessera::core {

bool Rules::take_until_fit(bool borrows) {
  return std::any_of(candidates_.begin(), candidates_.end(), [&](Candidate& each) {
    if (!allows(each, borrows)) return false;
    contest_.overlay->take_off(each);
    return contest_.overlay->fits(borrows);
  });
}

bool Rules::allows_in_turn(const Candidates& set, bool borrows) {
  bool allowed = true;
  for (const Candidate* each : set) contest_.overlay->move_quota(*each, 1);
  for (Candidate* each : set) {
    allowed = allowed && allows(*each, borrows);
    contest_.overlay->move_quota(*each, -1);
  }
  return allowed;
}

void Rules::add_candidates(QuotaNode queue, PreemptionPolicy::Whom whom, std::uint8_t list) {
  using Whom = PreemptionPolicy::Whom;
  const PlanQueue* own = contest_.definitions->queue_of_node[static_cast<std::size_t>(queue)];
  if (whom == Whom::kNever || own == nullptr || own->inactive != Reason::kNone) return;
  const Demand& asked = demand();
  const Workload& preemptor = *asked.workload;
  const auto holds_room = [&](const Holder& holder) {
    const auto& pods = contest_.overlay->books().held().at(holder.admitted.gang).pods;
    return std::any_of(pods.begin(), pods.end(), [&](const Held::Pods& part) {
      return asked.view->leaf_of(part.cell) != UINT32_MAX;
    });
  };
  for (const Holder& holder : contest_.holders->of(queue)) {
    if (whom != Whom::kAny && holder.priority >= preemptor.priority) {
      if (whom == Whom::kLowerPriority || holder.priority > preemptor.priority) return;
      if (holder.admitted.workload->created <= preemptor.created) continue;
    }
    if (std::find_first_of(holder.columns.begin(), holder.columns.end(), asked.contested.begin(),
                           asked.contested.end()) != holder.columns.end() ||
        (contest_.by_room && holds_room(holder)))
      add_candidate(holder, list);
  }
}

void Rules::add_candidate(const Holder& holder, std::uint8_t list) {
  const GangId gang = holder.admitted.gang;
  if (contest_.spared.contains(gang)) return;
  if (const NewAdmissions* recent = contest_.new_admissions) {
    // In both cases, the victims that have just freed this room would have been evicted in vain.
    if (holder.queue != demand().queue && recent->succeeds(gang, *demand().workload)) return;
    if (recent->would_close_ring(gang, *demand().workload, ledger().name(demand().queue))) return;
  }
  if (holder.protection > contest_.overrides) return;
  if (contest_.only_surplus &&
      (contest_.overlay->surplus(holder) == 0 || contest_.evicting->contains(gang)))
    return;
  candidates_.push_back({&holder, &contest_.overlay->books().held().at(gang),
                         contest_.evicting->contains(gang), list});
  Candidate& added = candidates_.back();
  if (contest_.only_surplus) contest_.overlay->take_only(added, holder.surplus);
  if (contest_.victims == config::Victims::kKueue) return;
  added.is_base = holder.is_base;
  added.is_new_borrower = holder.queue != demand().queue && contest_.new_admissions != nullptr &&
                          contest_.new_admissions->has_admitted(gang);
  if (contest_.victims == config::Victims::kLeastAtRisk)
    added.time_at_risk = holder.admitted.time_at_risk(contest_.now);
}

bool Rules::goes_before(const Candidate& a, const Candidate& b) {
  if (a.rank() != b.rank()) return a.rank() < b.rank();
  return a.time_at_risk != b.time_at_risk ? a.time_at_risk < b.time_at_risk : *a.holder < *b.holder;
}

void Rules::sort_candidates() {
  if (!std::is_sorted(candidates_.begin(), candidates_.end(), goes_before))
    std::stable_sort(candidates_.begin(), candidates_.end(), goes_before);
}

bool Rules::borrows_contested(QuotaNode node) const {
  return std::any_of(demand().contested.begin(), demand().contested.end(),
                     [&](QuotaColumn column) { return ledger().borrows(node, column); });
}

}  // namespace tessera::core
