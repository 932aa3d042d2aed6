// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/sequential_plan.h"

#include <algorithm>
#include <queue>
#include <tuple>

#include "actors/planner/as_planned.h"
#include "actors/planner/backfill.h"
#include "actors/planner/fair_order.h"
#include "actors/planner/growth.h"
#include "actors/planner/nomination.h"
#include "actors/planner/patience.h"
#include "actors/planner/promised.h"
#include "actors/planner/repair_plan.h"
#include "actors/planner/shared_domain.h"

namespace tessera::core {
namespace {

class SequentialPlan {
 public:
  SequentialPlan(const PlanContext& context, const std::vector<Window>& windows,
                 std::span<const Blocked> blocked)
      : context_(&context),
        windows_(&windows),
        blocked_(blocked),
        backfill_(context.options->profile.backfill ? context.backfill : nullptr),
        builder_(context, windows),
        preemptor_(context),
        tournament_(fair_order(context, preemptor_, contenders_)) {
    for (const Window& window : windows) standing_.push_back({queue_of(context, window), {}});
  }

  Plan run(CycleNumber cycle, std::size_t most) {
    plan_promised(*context_, *windows_, preemptor_, builder_);
    if (backfill_ != nullptr) backfill_->begin(*context_);
    for (std::size_t w = 0; w < windows_->size(); ++w) {
      if (!(*windows_)[w].items.empty() && !(*windows_)[w].promised) offer(w, 0);
    }
    for (std::size_t planned = 0;
         !heads_.empty() && !ends_ && planned < most && !builder_.is_full(); ++planned) {
      const Head head = take_head();
      if (!reserve_before(&head.order)) break;
      if (head.again) {
        // Nothing behind a refused head of a StrictFIFO queue is planned.
        if (!standing_[head.window].blocked) grow(head);
      } else if (!plan_next(head)) {
        break;
      }
    }
    if (backfill_ != nullptr) return finish_with_reservations(cycle);
    return builder_.finish(cycle, preemptor_.retry_at());
  }

 private:
  struct Refused {
    GangId gang{};
    std::size_t placed_before = 0;  // how many workloads were placed when it was refused
    Hope hope;
  };
  struct Standing {
    const PlanQueue* queue;
    std::map<std::uint32_t, Refused> refused;             // by shape
    std::optional<std::size_t> contends = {};             // its item in the tournament
    bool blocked = false;                                 // StrictFIFO: its head was refused
    std::map<std::uint32_t, TurnOutcome> held_back = {};  // by shape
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

  void offer(std::size_t window, std::size_t at) {
    const WindowItem& item = (*windows_)[window].items[at];
    const PlanQueue& queue = *standing_[window].queue;
    heads_.push(head(window, at));
    if (item.grows || !is_ordered_fairly(*context_, queue)) return;
    contenders_.resize(windows_->size());
    contenders_[window] = {item.workload.get(), *queue.quota, item.order().since};
    standing_[window].contends = at;
    tournament_.enter(*queue.quota, window);
  }

  /// Under fair sharing, the turn of a head goes to the winner of its tree. Each tree has as many
  /// turns in the heap as it has heads.
  Head take_head() {
    const Head top = heads_.top();
    heads_.pop();
    const PlanQueue& queue = *standing_[top.window].queue;
    if (top.order.grows || !is_ordered_fairly(*context_, queue)) return top;
    const std::size_t winner = tournament_.take(*queue.quota);
    return head(winner, *standing_[winner].contends);
  }

  /// Gives the gangs that were refused earlier their turn to reserve, up to that place in the order
  /// or all. False: one of them cannot, and its queue must first say who is next.
  bool reserve_before(const QueueOrder* order) {
    for (;
         !blocked_.empty() && (order == nullptr || plans_before(blocked_[0].item.order(), *order));
         blocked_ = blocked_.subspan(1)) {
      if (!backfill_->consider(blocked_[0]))
        lapsed_.emplace_back(blocked_[0].queue, blocked_[0].item.gang);
    }
    return lapsed_.empty();
  }

  /// Admissions can move a reservation. The gangs that it has held back then have another turn. So
  /// they have if there are other flavors: one that fits no more may become the holder of those.
  Plan finish_with_reservations(CycleNumber cycle) {
    const bool moved = builder_.placed() > 0 &&
                       (backfill_->refresh() || (!backfill_->reservations().empty() &&
                                                 context_->definitions->flavors.size() > 1));
    reserve_before(nullptr);
    if (!backfill_->reservations().empty())
      retry_at_ = std::min(retry_at_, backfill_->timeline().next_revision());
    Plan plan = builder_.finish(cycle, std::min(retry_at_, preemptor_.retry_at()));
    plan.lapsed = std::move(lapsed_);
    backfill_->report(plan);
    plan.reservations_changed = plan.reservations_changed || moved;
    for (QueueOutcomes& queue : plan.queues) {
      for (TurnOutcome& outcome : queue.outcomes) {
        if (moved && outcome.turn == Turn::kReserved) outcome.turn = Turn::kNotReached;
      }
    }
    return plan;
  }

  /// Plans the next item of a window. False: the plan ends here, for instance because the next in
  /// order may be one that no window shows.
  bool plan_next(const Head& now) {
    const Window& window = (*windows_)[now.window];
    Standing& standing = standing_[now.window];
    const bool grows = window.items[now.item].grows;
    const bool placed = grows ? grow(now) : plan(now.window, now.item);
    if (ends_) return false;
    if (!placed && !grows && standing.queue->strategy == QueueStrategy::kStrictFifo) {
      standing.blocked = true;
      return true;
    }
    const std::size_t next = now.item + 1;
    if (next == window.items.size()) return !window.more;
    offer(now.window, next);
    return true;
  }

  /// Adds to what the gang holds. If it still wants more then, it is a head again: those of higher
  /// priority, and those that hold nothing yet, come first.
  bool grow(const Head& now) {
    const Growth result =
        plan_growth(*context_, *windows_, now.window, now.item, preemptor_, builder_);
    ends_ = result == Growth::kNextPlan;
    if (result != Growth::kGrew) return false;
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
    if (alike != standing.refused.end() && still_stands(alike->second, item)) {
      reserve(window, item, alike->second.hope);
      builder_.turn(window, at, refusal(alike->second));
      return false;
    }
    const auto held_back = standing.held_back.find(item.shape);
    const std::int64_t limit = item.workload->limit;
    if (held_back != standing.held_back.end() &&
        (limit == 0 || limit > held_back->second.longest_limit)) {
      retry_when_in_time(limit, held_back->second.longest_limit);
      builder_.turn(window, at, held_back->second);
      return false;
    }
    return evaluate(window, at);
  }

  /// Before a gang preempts, it may take the free nodes that open slots of a lower priority hold.
  Attempt place(const Workload& workload, const PlanQueue& queue,
                std::optional<YieldedNodes>& yielded) {
    Attempt attempt = context_->planner->evaluate(workload, queue, books(), context_->rule());
    if (!attempt.placed && preemptor_.may_preempt(queue) && !preemptor_.is_forbidden(workload)) {
      yielded.emplace(*context_, workload.priority);
      if (!yielded->empty())
        attempt = context_->planner->evaluate(workload, queue, books(), context_->rule());
    }
    if (attempt.placed) share_nvlink_domain(*context_, workload, queue, *windows_, attempt);
    return attempt;
  }

  bool evaluate(std::size_t window, std::size_t at) {
    Standing& standing = standing_[window];
    const WindowItem& item = (*windows_)[window].items[at];
    const std::int64_t start = context_->clock();
    const AsPlanned planned(*item.workload, *standing.queue, *context_);
    std::optional<YieldedNodes> yielded;
    Attempt attempt = place(*planned, *standing.queue, yielded);
    if (attempt.placed && is_held_back(window, at, *planned, attempt)) return false;
    const std::int64_t nanoseconds = context_->clock() - start;
    RefusedWorkload told;
    if (attempt.placed)
      told.detail = preemptor_.guarantee_fault(*planned, *standing.queue, attempt.pod_sets);
    if (attempt.placed && told.detail.empty()) {
      builder_.admit(window, at, std::move(attempt.pod_sets), 0, nanoseconds);
      offer_growth(window, at);
      return true;
    }
    const bool preempts =
        !attempt.placed && !attempt.invalid() && preemptor_.may_preempt(*standing.queue);
    std::int64_t patience = 0;
    if (preempts) told.preemption = preempt(item, *planned, *standing.queue, patience);
    if (preempts && !told.preemption && patience == 0) told.detail = preemptor_.obstacle();
    if (ends_) return false;
    Refused refused{item.gang, builder_.placed(),
                    hope_of(*item.workload, *standing.queue, attempt, *context_)};
    if (preempts || attempt.placed)
      refused.hope = {true, refused.hope.placements, hope_of_growth(*context_).flavors};
    refused.hope.is_provisional = preempts && preemptor_.spares_for_now();
    told.reason = told.preemption  ? Reason::kPreempting
                  : attempt.placed ? Reason::kQuota
                                   : Reason::kNone;
    refused.hope.reserves =
        backfill_ != nullptr && told.reason == Reason::kNone && waits_for_ends(attempt);
    reserve(window, item, refused.hope);
    refused.hope.patience = patience;
    if (patience > 0) told.reason = Reason::kPatience;
    if (!attempt.placed) told.attempt = std::move(attempt);
    told.nanoseconds = context_->clock() - start;
    if (told.preemption && told.preemption->is_held) {
      // The gang starts in the withdrawn room before anyone else searches for victims.
      ends_ = !told.preemption->withdrawals.empty();
      builder_.promise(window, at, std::move(told));
      return true;
    }
    standing.refused[item.shape] = refused;
    builder_.refuse(window, at, std::move(told), refusal(refused));
    return false;
  }

  static bool waits_for_ends(const Attempt& attempt) {
    return !attempt.invalid() &&
           std::any_of(attempt.rejections.begin(), attempt.rejections.end(), [](const auto& each) {
             return each.kind == FlavorRejection::Kind::kPlacement ||
                    each.kind == FlavorRejection::Kind::kNoUnusedQuota;
           });
  }

  void reserve(std::size_t window, const WindowItem& item, Hope& hope) {
    if (hope.reserves && item.due <= context_->time())
      hope.reserves = backfill_->consider({(*windows_)[window].queue, item, hope.flavors});
  }

  /// Refuses the gang if it fits only on reserved hosts. Otherwise the attempt is one that it may
  /// take.
  bool is_held_back(std::size_t window, std::size_t at, const Workload& planned, Attempt& attempt) {
    if (backfill_ == nullptr || backfill_->reservations().empty()) return false;
    const WindowItem& item = (*windows_)[window].items[at];
    const Backfill::Borrower gang = backfill_->borrower(item.order(), INT64_MAX);
    const Reservation* reservation = backfill_->keep_off(gang, attempt, [&] {
      return context_->planner->evaluate(planned, *standing_[window].queue, books(),
                                         context_->rule());
    });
    if (reservation == nullptr) return false;
    TurnOutcome outcome;
    outcome.turn = Turn::kReserved;
    outcome.evaluated = item.gang;
    outcome.longest_limit = backfill_->longest_limit(gang);
    retry_when_in_time(planned.limit, outcome.longest_limit);
    RefusedWorkload told;
    told.reason = Reason::kReserved;
    told.detail = reservation->holder.item.workload->origin.display();
    builder_.refuse(window, at, std::move(told), standing_[window].held_back[item.shape] = outcome);
    return true;
  }

  /// A start that is a guess recedes as fast as time passes, so any limit ends in time one day.
  void retry_when_in_time(std::int64_t limit, std::int64_t longest) {
    constexpr std::int64_t kSecond = 1'000'000'000;
    const auto& all = backfill_->reservations();
    if (limit > 0 &&
        std::any_of(all.begin(), all.end(), [](const auto& each) { return each.start->is_guess; }))
      retry_at_ = std::min(retry_at_, topology::saturating_add(context_->time(),
                                                               std::max(limit - longest, kSecond)));
  }

  /// It searches on the books as they will be when all victims so far are gone. A gang is not
  /// evicted by the plan that admits it, so that plan ends first. If the gang has victims
  /// but still waits for room, this sets `patience`.
  std::shared_ptr<const Preemption> preempt(const WindowItem& item, const Workload& workload,
                                            const PlanQueue& queue, std::int64_t& patience) {
    preemptor_.search_for(item.gang);
    if (!preemptor_.could_make_room(workload, queue)) return nullptr;
    std::optional<Preemption> found;
    const auto search = [&] {
      const Preemptor::Gone gone(preemptor_, workload, preemptor_.claimed());
      found = Nominator(*context_->planner, context_->definitions->flavors, context_->rule(),
                        &preemptor_)
                  .preempt(workload, queue, books());
    };
    backfill_ == nullptr
        ? search()
        : backfill_->without_reserved(backfill_->borrower(item.order(), INT64_MAX), search);
    if (!found || (found->victims.empty() && preemptor_.claimed().empty()) ||
        !preemptor_.guarantee_fault(workload, queue, found->pod_sets).empty())
      return nullptr;
    ends_ = builder_.has_placed_any(found->victims) || may_have_placed_borrower(queue, *found);
    patience = open_patience(*context_, item, *found);
    return ends_ || patience > 0 ? nullptr
                                 : preemptor_.commit(item.gang, workload, queue, *std::move(found));
  }

  /// A borrower that this plan has placed must give way before a running one is evicted. Only the
  /// next plan knows it as a new admission.
  bool may_have_placed_borrower(const PlanQueue& queue, const Preemption& found) const {
    return context_->options->profile.hold && builder_.placed() > 0 &&
           std::any_of(found.victims.begin(), found.victims.end(), [&](const Victim& each) {
             return each.held.admission->cluster_queue != queue.name;
           });
  }

  ClusterUsage& books() { return context_->worlds->current(); }

  bool still_stands(const Refused& refused, const WindowItem& item) const {
    if (refused.hope.patience > 0 && item.has_waited(refused.hope.patience, context_->time()))
      return false;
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
  std::span<const Blocked> blocked_;  // those whose turn has not come
  Backfill* backfill_;                // null: the profile has none
  std::vector<std::pair<std::uint32_t, GangId>> lapsed_;
  std::int64_t retry_at_ = INT64_MAX;
  PlanBuilder builder_;
  Preemptor preemptor_;
  std::vector<Contender> contenders_;  // by window
  Tournament tournament_;
  bool ends_ = false;
  std::vector<Standing> standing_;
  std::priority_queue<Head> heads_;
};

}  // namespace

Plan plan_in_sequence(const PlanContext& context, CycleNumber cycle,
                      const std::vector<Window>& windows, std::size_t most,
                      std::span<const Blocked> blocked) {
  return SequentialPlan(context, windows, blocked).run(cycle, most);
}

}  // namespace tessera::core
