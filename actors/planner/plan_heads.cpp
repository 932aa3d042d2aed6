// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/plan_heads.h"

#include <algorithm>
#include <tuple>

#include "actors/planner/evaluation/sharing.h"

namespace tessera::core {

bool PlanHead::operator<(const PlanHead& other) const {
  if (plans_before(other.order, order)) return true;
  return !plans_before(order, other.order) &&
         std::tie(other.window, other.item) < std::tie(window, item);
}

Entrant PlanHeads::entrant_of(const PlanHead& head) const {
  const std::uint32_t queue =
      head.blocked != nullptr ? head.blocked->queue : windows_[head.window].queue;
  return {head.order, context_.definitions->queues[queue], item_of(head).lane};
}

void PlanHeads::add(const PlanHead& head) {
  if (!item_of(head).competes) return push(head);
  const UseOrder::Contest contest = by_use_.enter(entrant_of(head), competing_.size());
  competing_.emplace_back(head).contest = contest;
  if (without_head_.empty() || without_head_.back() != contest) without_head_.push_back(contest);
}

bool PlanHeads::has_turn_by_share(const PlanHead& head) const {
  return head.blocked == nullptr && !head.order.grows && !head.order.recovers &&
         Sharing(*context_.options, *entrant_of(head).queue).by_share;
}

void PlanHeads::push(const PlanHead& head) {
  heap_.push(head);
  if (!has_turn_by_share(head)) return;
  const QuotaNode queue = entrant_of(head).queue->quota.value();
  contenders_.resize(windows_.size());
  contending_.resize(windows_.size());
  contenders_[head.window] = {head.order.workload, queue, head.order.since};
  contending_[head.window] = head;
  by_share_.enter(queue, head.window);
}

/// Each tree of shares has as many turns in the heap as it has heads.
std::optional<PlanHead> PlanHeads::take() {
  std::sort(without_head_.begin(), without_head_.end());
  without_head_.erase(std::unique(without_head_.begin(), without_head_.end()), without_head_.end());
  for (const UseOrder::Contest contest : without_head_) {
    if (const std::optional<std::size_t> first = by_use_.take(contest)) push(competing_[*first]);
  }
  without_head_.clear();
  if (heap_.empty()) return std::nullopt;
  PlanHead head = heap_.top();
  heap_.pop();
  if (has_turn_by_share(head)) head = contending_[by_share_.take(contenders_[head.window].queue)];
  if (head.contest) without_head_.push_back(*head.contest);
  return head;
}

}  // namespace tessera::core
