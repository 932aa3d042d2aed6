// SPDX-License-Identifier: Apache-2.0
// PlanHeads: which gang has the next turn in a sequential plan, which owns it.
//
// Past use chooses one head for each of its contests. Shares then exchange the turns within a tree
// of queues, and plans_before() orders the rest.
#pragma once

#include <optional>
#include <queue>
#include <vector>

#include "actors/planner/policies/fair_order.h"
#include "actors/planner/policies/use_order.h"

namespace tessera::core {

struct PlanHead {
  std::size_t window = SIZE_MAX, item = 0;
  QueueOrder order = {};
  bool again = false;                // This plan has placed it, and it may grow.
  const Blocked* blocked = nullptr;  // If this is set, it is in no window and can only reserve.
  std::optional<UseOrder::Contest> contest = {};

  /// The largest goes first. Of equal heads, that is the one in the first window.
  bool operator<(const PlanHead& other) const;
};

class PlanHeads {
 public:
  /// All three outlive this.
  PlanHeads(const PlanContext& context, const std::vector<Window>& windows, Preemptor& preemptor)
      : context_(context),
        windows_(windows),
        by_share_(fair_order(context, preemptor, contenders_)),
        by_use_(context) {}

  const WindowItem& item_of(const PlanHead& head) const {
    return head.blocked != nullptr ? head.blocked->item : windows_[head.window].items[head.item];
  }
  Entrant entrant_of(const PlanHead& head) const;

  /// After a take(), only heads of the same lane may be added.
  void add(const PlanHead& head);
  std::optional<PlanHead> take();

 private:
  bool has_turn_by_share(const PlanHead& head) const;
  void push(const PlanHead& head);

  const PlanContext& context_;
  const std::vector<Window>& windows_;
  std::priority_queue<PlanHead> heap_;
  std::vector<Contender> contenders_;  // by window
  std::vector<PlanHead> contending_;   // by window
  Tournament by_share_;
  UseOrder by_use_;
  std::vector<PlanHead> competing_;
  std::vector<UseOrder::Contest> without_head_;
};

}  // namespace tessera::core
