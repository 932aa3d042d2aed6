// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/sequential_plan.h"

#include <algorithm>
#include <queue>
#include <tuple>

#include "actors/planner/as_planned.h"
#include "actors/planner/growth.h"

namespace tessera::core {
namespace {

class SequentialPlan {
 public:
  SequentialPlan(const PlanContext& context, const std::vector<Window>& windows)
      : context_(&context), windows_(&windows), builder_(context, windows) {
    for (const Window& window : windows) standing_.push_back({queue_of(context, window), {}});
  }

  Plan run(CycleNumber cycle, std::size_t most) {
    for (std::size_t w = 0; w < windows_->size(); ++w) {
      if (!(*windows_)[w].items.empty()) heads_.push(head(w, 0));
    }
    for (std::size_t planned = 0; !heads_.empty() && planned < most && !builder_.is_full();
         ++planned) {
      const Head head = heads_.top();
      heads_.pop();
      if (head.again) {
        // Nothing behind a refused head of a StrictFIFO queue is planned.
        if (!standing_[head.window].blocked) grow(head);
      } else if (!plan_next(head)) {
        break;
      }
    }
    return builder_.finish(cycle);
  }

 private:
  struct Refused {
    GangId gang{};
    std::size_t placed_before = 0;  // how many workloads were placed when it was refused
    Hope hope;
  };
  struct Standing {
    const PlanQueue* queue;
    std::map<std::uint32_t, Refused> refused;  // by shape
    bool blocked = false;                      // StrictFIFO: its head was refused
  };
  /// The next item of a window, or one that this plan has placed and that may grow.
  struct Head {
    std::size_t window, item;
    bool again;
    QueueOrder order;

    /// Of equal heads the one in the first window goes first.
    bool operator<(const Head& other) const {  // the largest goes first
      if (core::plans_before(other.order, order)) return true;
      return !core::plans_before(order, other.order) &&
             std::tie(other.window, other.item) < std::tie(window, item);
    }
  };

  Head head(std::size_t window, std::size_t item) const {
    return {window, item, false, (*windows_)[window].items[item].order()};
  }

  /// Plans the next item of a window. False: the next in order may be one that no window shows.
  bool plan_next(const Head& now) {
    const Window& window = (*windows_)[now.window];
    Standing& standing = standing_[now.window];
    const bool grows = window.items[now.item].grows;
    const bool placed = grows ? grow(now) : plan(now.window, now.item);
    if (!placed && !grows && standing.queue->strategy == QueueStrategy::kStrictFifo) {
      standing.blocked = true;
      return true;
    }
    const std::size_t next = now.item + 1;
    if (next == window.items.size()) return !window.more;
    heads_.push(head(now.window, next));
    return true;
  }

  /// Adds to what the gang holds. If it still wants more then, it is a head again: those of higher
  /// priority, and those that hold nothing yet, come first.
  bool grow(const Head& now) {
    if (!plan_growth(*context_, *windows_, now.window, now.item, builder_)) return false;
    offer_growth(now.window, now.item);
    return true;
  }

  void offer_growth(std::size_t window, std::size_t item) {
    if (builder_.held_by((*windows_)[window].items[item]) == nullptr) return;
    Head again = head(window, item);
    again.again = again.order.grows = true;
    heads_.push(again);
  }

  static const PlanQueue* queue_of(const PlanContext& context, const Window& window) {
    return context.definitions->queues[window.queue];
  }

  bool plan(std::size_t window, std::size_t at) {
    Standing& standing = standing_[window];
    const WindowItem& item = (*windows_)[window].items[at];
    const Directory::Entry entry = context_->definitions->directory.enter(*item.workload);
    if (entry.reason != Reason::kNone) {
      builder_.refuse_unplanned(window, at, entry, std::nullopt);
      return false;
    }
    const auto alike = standing.refused.find(item.shape);
    if (alike != standing.refused.end() && still_stands(alike->second)) {
      builder_.turn(window, at, refusal(alike->second));
      return false;
    }
    return evaluate(window, at);
  }

  bool evaluate(std::size_t window, std::size_t at) {
    Standing& standing = standing_[window];
    const WindowItem& item = (*windows_)[window].items[at];
    const std::int64_t start = context_->clock();
    const AsPlanned planned(*item.workload, *standing.queue, *context_);
    Attempt attempt =
        context_->planner->evaluate(*planned, *standing.queue, books(), context_->rule());
    const std::int64_t nanoseconds = context_->clock() - start;
    if (attempt.placed) {
      builder_.admit(window, at, std::move(attempt.pod_sets), 0, nanoseconds);
      offer_growth(window, at);
      return true;
    }
    Refused& refused = standing.refused[item.shape];
    refused = {item.gang, builder_.placed(),
               hope_of(*item.workload, *standing.queue, attempt, *context_)};
    RefusedWorkload told;
    told.attempt = std::move(attempt);
    told.nanoseconds = nanoseconds;
    builder_.refuse(window, at, std::move(told), refusal(refused));
    return false;
  }

  ClusterUsage& books() { return context_->worlds->current(); }

  bool still_stands(const Refused& refused) const {
    return !refused.hope.placements || refused.placed_before == builder_.placed();
  }

  static TurnOutcome refusal(const Refused& refused) {
    TurnOutcome outcome;
    outcome.turn = Turn::kRefused;
    outcome.evaluated = refused.gang;
    outcome.hope = refused.hope;
    return outcome;
  }

  const PlanContext* context_;
  const std::vector<Window>* windows_;
  PlanBuilder builder_;
  std::vector<Standing> standing_;
  std::priority_queue<Head> heads_;
};

}  // namespace

Plan plan_in_sequence(const PlanContext& context, CycleNumber cycle,
                      const std::vector<Window>& windows, std::size_t most) {
  return SequentialPlan(context, windows).run(cycle, most);
}

}  // namespace tessera::core
