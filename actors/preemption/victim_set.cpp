// SPDX-License-Identifier: Apache-2.0
#include "actors/preemption/victim_set.h"

#include <algorithm>

namespace tessera::core {
namespace {

/// Candidates lie in memory in the order of the rules.
auto order_of_leaving(const Rules& rules) {
  return [sign = rules.is_bound_by_smallest() ? -1 : 1](const Candidate* a, const Candidate* b) {
    return std::tuple(!a->leaves_first(), sign * a->gpus, a) <
           std::tuple(!b->leaves_first(), sign * b->gpus, b);
  };
}

}  // namespace

VictimSet::LastOfQueues& VictimSet::side_of(const Candidate& candidate) {
  return sides_[overlay_.ledger().sides(overlay_.demand().queue, candidate.holder->queue).second];
}

/// The cohorts above a queue must borrow too, so the last victims of a whole side are checked.
bool VictimSet::add(Candidate& candidate) {
  const auto leaves_earlier = order_of_leaving(rules_);
  LastOfQueues& side = side_of(candidate);
  Candidates& own = side[candidate.holder->queue];
  own.push_back(own.empty() ? &candidate : std::max(own.back(), &candidate, leaves_earlier));
  members_.push_back(&candidate);
  overlay_.move_quota(candidate, -1);
  lasts_.clear();
  for (const auto& [queue, lasts] : side) {
    if (!lasts.empty()) lasts_.push_back(lasts.back());
  }
  std::sort(lasts_.begin(), lasts_.end(), leaves_earlier);
  const bool is_allowed = rules_.allows_in_turn(lasts_, borrows_);
  if (!is_allowed) cut_to(members_.size() - 1);
  return is_allowed;
}

void VictimSet::cut_to(std::size_t size) {
  for (; members_.size() > size; members_.pop_back()) {
    const Candidate& last = *members_.back();
    overlay_.move_quota(last, 1);
    side_of(last)[last.holder->queue].pop_back();
  }
}

Candidates VictimSet::needed_members() {
  for (Candidate* each : members_) {
    overlay_.move_quota(*each, 1);
    overlay_.take_off(*each);
  }
  Candidates needed;
  if (overlay_.fits(borrows_)) {
    for (auto each = members_.rbegin(); each != members_.rend(); ++each)
      overlay_.restore_if_spare(**each, borrows_);
    needed = overlay_.taken();
    std::sort(needed.begin(), needed.end(), order_of_leaving(rules_));
    if (!rules_.allows_in_turn(needed, borrows_) || !rules_.stays_fair(needed)) needed.clear();
  }
  overlay_.restore_all();
  for (const Candidate* each : members_) overlay_.move_quota(*each, -1);
  return needed;
}

}  // namespace tessera::core
