// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/sequential_plan.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "actors/fair_use/use_tracker.h"
#include "actors/planner/evaluation/as_planned.h"
#include "actors/planner/evaluation/locality.h"
#include "actors/planner/evaluation/sibling_placing.h"
#include "actors/planner/plan_heads.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/evictable.h"
#include "actors/planner/policies/growth.h"
#include "actors/planner/policies/kept_quota.h"
#include "actors/planner/policies/patience.h"
#include "actors/planner/policies/promised.h"
#include "actors/planner/repair/repair_plan.h"
#include "actors/planner/room_search.h"

namespace tessera::core {
namespace {

class SequentialPlan {
 public:
  SequentialPlan(const PlanContext& context, const std::vector<Window>& windows,
                 std::span<const Blocked> blocked)
      : context_(&context),
        windows_(&windows),
        blocked_(blocked),
        backfill_(context.backfill->is_needed(context, windows, blocked) ? context.backfill
                                                                         : nullptr),
        builder_(context, windows),
        preemptor_(context),
        heads_(context, windows, preemptor_) {
    for (const Window& window : windows)
      standing_.push_back({queue_of(context, window), {}, KeptQuota(window)});
  }

  Plan run(CycleNumber cycle, std::size_t most) {
    plan_promised(*context_, *windows_, preemptor_, builder_);
    ends_ = builder_.placed() > 0 && evicts_damaged_gang();
    if (backfill_ != nullptr) backfill_->begin(*context_);
    offer_heads();
    // The order by past use is that of one time.
    const std::int64_t ordered_at = time_of_order();
    for (std::size_t planned = 0; !ends_ && planned < most + reused_ && !builder_.is_full() &&
                                  time_of_order() == ordered_at;) {
      const std::optional<PlanHead> head = heads_.take();
      const bool may_go_on =
          serve_holders(head) && head && reserve_before(&head->order) && serve(*head);
      if (!may_go_on) break;
      planned += head->blocked == nullptr ? 1 : 0;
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
    std::map<std::uint32_t, Refused> refused;  // by shape
    KeptQuota kept_quota;

    bool blocked = false;  // StrictFIFO: its head was refused
    std::map<std::pair<std::uint32_t, std::uint32_t>, TurnOutcome> held_back =
        {};  // by lane and shape
  };
  PlanHead head(std::size_t window, std::size_t item) const {
    return {window, item, (*windows_)[window].items[item].order()};
  }

  /// Such a victim has given up the nodes that it held. If its preemptor has started on one of
  /// them, it is spared, and must hold the others again before a waiting gang gets them.
  bool evicts_damaged_gang() {
    const std::set<GangId>& victims = preemptor_.claimed();
    return std::any_of(victims.begin(), victims.end(), [&](GangId gang) {
      return context_->worlds->live().at(gang).admission->has_open_slots();
    });
  }

  std::int64_t time_of_order() const {
    return context_->use == nullptr ? 0 : context_->use->ledger().last_event();
  }

  /// Offers the first gang of each lane, and sets the holders apart.
  void offer_heads() {
    for (std::size_t w = 0; w < windows_->size() && !(*windows_)[w].promised; ++w) {
      const std::vector<WindowItem>& items = (*windows_)[w].items;
      const bool is_strict = standing_[w].queue->strategy == QueueStrategy::kStrictFifo;
      bool follows_only_growth = true;  // A gang that grows does not block a StrictFIFO queue.
      for (std::size_t i = 0; i < items.size(); ++i) {
        const bool begins_lane = i == 0 || items[i - 1].lane != items[i].lane;
        follows_only_growth = begins_lane || (follows_only_growth && items[i - 1].grows);
        const bool is_offered =
            begins_lane ||
            (is_strict ? items[i].is_holder && follows_only_growth : items[i - 1].is_holder);
        if (!is_offered) continue;
        items[i].is_holder ? holders_.push_back(head(w, i)) : heads_.add(head(w, i));
      }
    }
    for (; !blocked_.empty() && (blocked_[0].item.competes || blocked_[0].item.is_holder);
         blocked_ = blocked_.subspan(1)) {
      const PlanHead gang{.order = blocked_[0].item.order(), .blocked = blocked_.data()};
      blocked_[0].item.is_holder ? holders_.push_back(gang) : heads_.add(gang);
      ++unreached_blocked_;
    }
    std::sort(holders_.begin(), holders_.end());
    for (const PlanHead& each : holders_) backfill_->note_holder(heads_.item_of(each).gang);
  }

  /// Serves the holders that go before that gang, or all. Returns false if the plan ends, which it
  /// does when a reservation has ended: the gangs that it held back must compete for the next one.
  bool serve_holders(const std::optional<PlanHead>& next) {
    const auto goes_first = [&](const PlanHead& holder) {
      return !next || backfill_->was_displaced(heads_.item_of(*next).gang) ||
             !outranks(*context_, heads_.entrant_of(*next), heads_.entrant_of(holder));
    };
    while (std::any_of(holders_.begin(), holders_.end(), goes_first)) {
      const PlanHead holder = holders_.back();
      const bool may_go_on = reserve_before(&holder.order);
      if (!may_go_on) return false;
      if (holder.blocked != nullptr) {
        serve(holder);
      } else if (!standing_[holder.window].blocked) {
        plan_in_queue(holder);
      }
      if (ends_) return false;
      holders_.pop_back();
      if (!backfill_->has_reservation(heads_.item_of(holder).gang)) return false;
    }
    return true;
  }

  /// Gives a head its turn. Returns false if the plan ends here, for instance because the next in
  /// order may be one that no window shows.
  bool serve(const PlanHead& now) {
    if (only_refuses_ && now.blocked != nullptr) return true;
    if (only_refuses_ && (now.order.grows || !heads_.item_of(now).competes)) return false;
    if (now.blocked != nullptr) {
      --unreached_blocked_;
      reserve_for(*now.blocked);
      return lapsed_.empty();
    }
    // Nothing behind a refused head of a StrictFIFO queue is planned.
    if (standing_[now.window].blocked) return true;
    const bool is_placed = now.order.grows ? grow(now) : plan_in_queue(now);
    if (ends_) return false;
    if (is_placed) offer_growth(now.window, now.item);
    if (now.again || standing_[now.window].blocked) return true;
    const std::vector<WindowItem>& items = (*windows_)[now.window].items;
    std::size_t next = now.item + 1;
    const auto is_in_lane = [&] {
      return next < items.size() && items[next].lane == items[now.item].lane;
    };
    while (!is_placed && is_in_lane() && needs_no_turn(standing_[now.window], items[next])) ++next;
    if (is_in_lane()) heads_.add(head(now.window, next));
    if (!items[next - 1].hides_more) return true;
    only_refuses_ = items[now.item].competes && !is_placed && holders_.empty();
    return only_refuses_;
  }

  /// Returns true if the refusal of the gang's shape lasts, and the gang cannot become a holder.
  bool needs_no_turn(const Standing& standing, const WindowItem& item) const {
    const auto alike = standing.refused.find(item.shape);
    if (!item.competes || alike == standing.refused.end()) return false;
    const Hope& hope = alike->second.hope;
    return !hope.placements && !hope.patience &&
           !(hope.reserves && item.may_reserve(context_->time()));
  }

  void reserve_for(const Blocked& gang) {
    const bool may_reserve = backfill_->consider(gang);
    if (!may_reserve) lapsed_.emplace_back(gang.queue, gang.item.gang);
  }

  /// Gives the gangs that were refused earlier their turn to reserve, up to that place in the order
  /// or all. False: one of them cannot, and its queue must first say who is next.
  bool reserve_before(const QueueOrder* order) {
    for (;
         !blocked_.empty() && (order == nullptr || plans_before(blocked_[0].item.order(), *order));
         blocked_ = blocked_.subspan(1)) {
      reserve_for(blocked_[0]);
    }
    return lapsed_.empty();
  }

  /// Admissions can move a reservation. The gangs that it has held back then have another turn.
  Plan finish_with_reservations(CycleNumber cycle) {
    const bool moved =
        builder_.placed() > 0 && (backfill_->refresh() || backfill_->may_bind_others());
    reserve_before(nullptr);
    std::set<GangId> unserved;
    for (const PlanHead& each : holders_) unserved.insert(heads_.item_of(each).gang);
    retry_at_ = std::min(retry_at_, backfill_->next_revision());
    Plan plan = builder_.finish(cycle, std::min(retry_at_, preemptor_.retry_at()));
    plan.lapsed = std::move(lapsed_);
    plan.has_unreached_blocked = unreached_blocked_ > 0;
    backfill_->report(plan, std::move(unserved));
    plan.reservations_changed = plan.reservations_changed || moved;
    for (QueueOutcomes& queue : plan.queues) {
      for (TurnOutcome& outcome : queue.outcomes) {
        if (moved && outcome.turn == Turn::kReserved) outcome.turn = Turn::kNotReached;
      }
    }
    return plan;
  }

  bool plan_in_queue(const PlanHead& now) {
    Standing& standing = standing_[now.window];
    const bool is_placed = plan(now.window, now.item);
    standing.blocked = !is_placed && standing.queue->strategy == QueueStrategy::kStrictFifo;
    return is_placed;
  }

  /// Adds to what the gang holds. If it still wants more then, it is a head again: those of higher
  /// priority, and those that hold nothing yet, come first.
  bool grow(const PlanHead& now) {
    const Growth result =
        plan_growth(*context_, *windows_, now.window, now.item, preemptor_, builder_);
    ends_ = result == Growth::kNextPlan;
    return result == Growth::kGrew;
  }

  void offer_growth(std::size_t window, std::size_t item) {
    if (builder_.held_by((*windows_)[window].items[item]) == nullptr) return;
    PlanHead again = head(window, item);
    again.again = again.order.grows = true;
    heads_.add(again);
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
      reused_ += item.competes ? 1 : 0;
      reserve(window, item, alike->second.hope);
      builder_.turn(window, at, refusal(alike->second));
      return false;
    }
    const auto held_back = standing.held_back.find({item.lane, item.shape});
    const std::int64_t limit = item.workload->limit;
    if (held_back != standing.held_back.end() &&
        (limit == 0 || limit > held_back->second.longest_limit)) {
      retry_when_in_time(limit, held_back->second.longest_limit);
      builder_.turn(window, at, held_back->second);
      return false;
    }
    find_owners_behind(window, at);
    return evaluate(window, at);
  }

  /// With backfill, a small gang may have its turn before a larger one that came first.
  void find_owners_behind(std::size_t window, std::size_t at) {
    const PlanQueue& queue = *standing_[window].queue;
    KeptQuota& kept = standing_[window].kept_quota;
    for (const std::size_t position : kept.unknown_rivals(*context_, queue, at)) {
      const WindowItem& item = (*windows_)[window].items[position];
      std::optional<Preemption> found;
      if (context_->definitions->directory.enter(*item.workload).reason == Reason::kNone) {
        const auto planned = AsPlanned::without_siblings(*item.workload, queue, *context_);
        const AllowedDomains allowed(*context_, *item.workload, queue);
        const Applicant rival{window, position, item, *planned, allowed};
        if (lacks_room_or_quota(search_.place_now(rival, queue)))
          found = search_.victims_by_any_right(rival, queue);
      }
      kept.note(item, found ? reclaimed_quota(*context_, *found, queue.quota.value()) : QuotaUse());
    }
  }

  /// Why a gang does not start although it has room or victims.
  struct Postponement {
    std::shared_ptr<const Patience> patience;
    std::optional<FlavorRejection> scattering;
    const Workload* owner = nullptr;  // The quota is kept for this gang.
  };

  bool evaluate(std::size_t window, std::size_t at) {
    Standing& standing = standing_[window];
    const WindowItem& item = (*windows_)[window].items[at];
    const std::int64_t start = context_->clock();
    const auto planned = AsPlanned::without_siblings(*item.workload, *standing.queue, *context_);
    AllowedDomains allowed(*context_, *item.workload, *standing.queue);
    allowed.leave_room_for_siblings(*windows_);
    const Applicant gang{window, at, item, *planned, allowed};
    const std::optional<PlanQueue> existing = search_.nodes_for_repair(gang, *standing.queue);
    const PlanQueue& queue = existing ? *existing : *standing.queue;
    std::optional<YieldedNodes> yielded;
    Attempt attempt = search_.place(gang, queue, yielded);
    ends_ = attempt.placed && only_refuses_;
    if (ends_) return false;
    if (attempt.placed && (is_held_back(gang, attempt) || takes_kept_quota(gang, attempt.pod_sets)))
      return false;
    const std::int64_t nanoseconds = context_->clock() - start;
    RefusedWorkload told;
    if (attempt.placed)
      told.detail = preemptor_.guarantees().fault(*planned, queue, attempt.pod_sets);
    if (attempt.placed && told.detail.empty()) {
      builder_.admit(window, at, std::move(attempt.pod_sets), 0, nanoseconds);
      standing.kept_quota.note_start(item);
      return true;
    }
    const bool preempts =
        lacks_room_or_quota(attempt) && !attempt.invalid() && search_.may_evict(item, queue);
    Postponement later;
    if (!attempt.placed && !lacks_room_or_quota(attempt)) later.scattering = attempt.rejections[0];
    if (preempts) told.preemption = preempt(gang, queue, lacking_part(attempt), later);
    if (preempts && !told.preemption && !later.patience && !later.scattering && !later.owner)
      told.detail = preemptor_.obstacle(*planned, queue);
    // The obstacle may be a gang of this plan, which the next one can withdraw.
    if (preempts && !told.detail.empty() && builder_.can_withdraw()) ends_ = true;
    if (ends_) return false;
    told.preemption
        ? standing.kept_quota.note_start(item)
        : standing.kept_quota.note(item, later.patience ? later.patience->own_quota : QuotaUse());
    Refused refused{item.gang, builder_.placed(), hope_after(gang, queue, attempt, preempts)};
    told.reason = told.preemption  ? Reason::kPreempting
                  : attempt.placed ? Reason::kQuota
                                   : Reason::kNone;
    // A gang that waits for the owner of the quota must not reserve the nodes that the owner needs.
    refused.hope.reserves = context_->options->profile.reserves() && told.reason == Reason::kNone &&
                            later.owner == nullptr && waits_for_ends(attempt);
    reserve(window, item, refused.hope);
    note(later, search_.may_evict(item, queue), refused.hope, told);
    if (!attempt.placed) told.attempt = std::move(attempt);
    blame_siblings(*context_, *planned, queue, allowed, told);
    told.nanoseconds = context_->clock() - start;
    if (told.preemption && told.preemption->is_held) {
      // The gang starts in the withdrawn room before anyone else searches for victims.
      ends_ = !told.preemption->withdrawals.empty();
      builder_.promise(window, at, std::move(told));
      return true;
    }
    if (refused.hope.repelled_by == 0) standing.refused[item.shape] = refused;
    builder_.refuse(window, at, std::move(told), refusal(refused));
    return false;
  }

  Hope hope_after(const Applicant& gang, const PlanQueue& queue, const Attempt& attempt,
                  bool preempts) {
    Hope hope = hope_of(*gang.item.workload, queue, attempt, *context_);
    if (preempts || attempt.placed)
      hope = {true, hope.placements, hope_of_growth(*context_).flavors};
    hope.repelled_by = gang.allowed.repelled_by();
    hope.lacked_quota = attempt.placed || lacks_unused_quota(attempt);
    hope.is_provisional = preempts && preemptor_.spares_for_now();
    hope.displaces = preempts && search_.may_displace(gang.item, queue);
    return hope;
  }

  /// Once the scattered room is gone, a preemptor may search for victims.
  static void note(const Postponement& later, bool may_evict, Hope& hope, RefusedWorkload& told) {
    hope.patience = later.patience;
    if (later.patience) told.reason = Reason::kPatience;
    if (later.owner != nullptr) {
      hope.is_kept_out = true;
      told.reason = Reason::kQuotaKept;
      told.detail = later.owner->origin.display();
    }
    if (!later.scattering) return;
    hope.placements = hope.placements || may_evict;
    told.reason = Reason::kLocality;
    told.detail = scattering_text(*later.scattering);
  }

  static bool waits_for_ends(const Attempt& attempt) {
    return !attempt.invalid() &&
           std::any_of(attempt.rejections.begin(), attempt.rejections.end(), [](const auto& each) {
             return each.kind == FlavorRejection::Kind::kPlacement ||
                    each.kind == FlavorRejection::Kind::kNoUnusedQuota;
           });
  }

  void reserve(std::size_t window, const WindowItem& item, Hope& hope) {
    if (hope.reserves && !only_refuses_ && item.may_reserve(context_->time()))
      hope.reserves = backfill_->consider({(*windows_)[window].queue, item, hope.flavors});
  }

  /// Refuses the gang if it fits only on reserved hosts. Otherwise the attempt is one that it may
  /// take.
  bool is_held_back(const Applicant& applicant, Attempt& attempt) {
    if (backfill_ == nullptr || backfill_->reservations().empty()) return false;
    const WindowItem& item = applicant.item;
    const Backfill::Borrower gang = backfill_->borrower(item.order(), INT64_MAX);
    const Reservation* reservation = backfill_->keep_off(gang, attempt, [&] {
      return search_.place_now(applicant, *standing_[applicant.window].queue);
    });
    if (reservation == nullptr) return false;
    const std::int64_t longest_limit = backfill_->longest_limit(gang);
    retry_when_in_time(item.workload->limit, longest_limit);
    hold_back(applicant, Reason::kReserved, reservation->holder.item.workload->origin.display(),
              longest_limit);
    return true;
  }

  KeptQuota::Use use_of(const Applicant& gang, const PodSetDecisions& pod_sets) {
    return [&] {
      return quota_use_of(pod_sets, books().ledger(), standing_[gang.window].queue->quota.value());
    };
  }
  const Workload* owner_of(const Applicant& gang, const KeptQuota::Use& use) const {
    const Standing& standing = standing_[gang.window];
    return standing.kept_quota.owner_of(*context_, *standing.queue, gang.item, use);
  }

  /// Refuses the gang if it does.
  bool takes_kept_quota(const Applicant& gang, const PodSetDecisions& pod_sets) {
    const Workload* owner = owner_of(gang, use_of(gang, pod_sets));
    if (owner == nullptr) return false;
    hold_back(gang, Reason::kQuotaKept, owner->origin.display(), 0);
    return true;
  }

  /// The refusal also holds for the later gangs of its shape, unless their time limit is at most
  /// `longest_limit`.
  void hold_back(const Applicant& gang, Reason reason, std::string detail,
                 std::int64_t longest_limit) {
    TurnOutcome outcome;
    outcome.turn = Turn::kReserved;
    outcome.evaluated = gang.item.gang;
    outcome.longest_limit = longest_limit;
    outcome.hope.repelled_by = gang.allowed.repelled_by();
    if (outcome.hope.repelled_by == 0)
      standing_[gang.window].held_back[{gang.item.lane, gang.item.shape}] = outcome;
    RefusedWorkload told;
    told.reason = reason;
    told.detail = std::move(detail);
    builder_.refuse(gang.window, gang.at, std::move(told), outcome);
  }

  /// A start that is a guess recedes as fast as time passes, so any limit ends in time one day.
  void retry_when_in_time(std::int64_t limit, std::int64_t longest) {
    constexpr std::int64_t kSecond = 1'000'000'000;
    const auto& all = context_->backfill->reservations();
    if (limit > 0 &&
        std::any_of(all.begin(), all.end(), [](const auto& each) { return each.start->is_guess; }))
      retry_at_ = std::min(retry_at_, topology::saturating_add(context_->time(),
                                                               std::max(limit - longest, kSecond)));
  }

  /// A gang is not evicted by the plan that admits it, so that plan ends first.
  std::shared_ptr<const Preemption> preempt(const Applicant& gang, const PlanQueue& queue,
                                            double lacking, Postponement& later) {
    later.owner = owner_of(gang, [&] { return certain_use(*context_, gang.workload, queue); });
    if (later.owner != nullptr) return nullptr;
    later.patience = lasting_patience(*context_, gang.item, lacking);
    const NewAdmissions* earlier = context_->new_admissions;
    const bool has_admissions = builder_.placed() > 0 || (earlier != nullptr && !earlier->empty());
    if (later.patience && !has_admissions) return nullptr;
    // New admissions have nothing to lose, so with them the last search no longer gives the cost.
    std::optional<Preemption> found = later.patience
                                          ? search_.victims_among_new_admissions(gang, queue)
                                          : search_.victims_by_any_right(gang, queue);
    if (found) later.patience = nullptr;
    if (found && gang.item.insists) {
      later.scattering = scattering(
          {gang.workload.gang, found->pod_sets, context_->definitions->flavors, books().cluster()});
    }
    if (!found || later.scattering) return nullptr;
    later.owner = owner_of(gang, use_of(gang, found->pod_sets));
    if (later.owner != nullptr) return nullptr;
    ends_ = only_refuses_ || builder_.must_end_before(queue, found->victims);
    later.patience = open_patience(*context_, gang.item, *found, lacking, queue.quota);
    return ends_ || later.patience
               ? nullptr
               : preemptor_.commit(gang.item.gang, gang.workload, queue, *std::move(found));
  }

  ClusterUsage& books() { return context_->worlds->current(); }

  bool still_stands(const Refused& refused, const WindowItem& item) const {
    if (refused.hope.patience && refused.hope.patience->end(item.queued_since) <= context_->time())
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
  Backfill* backfill_;                // It is null unless Backfill::is_needed().
  std::vector<std::pair<std::uint32_t, GangId>> lapsed_;
  std::int64_t retry_at_ = INT64_MAX;
  PlanBuilder builder_;
  Preemptor preemptor_;
  RoomSearch search_{*context_, backfill_, preemptor_};
  PlanHeads heads_;
  std::vector<PlanHead> holders_;  // They have not had their turn, and the last is next.
  std::size_t unreached_blocked_ = 0;
  std::size_t reused_ = 0;  // These turns have repeated a refusal, which costs next to nothing.
  bool ends_ = false;
  /// The next gang in order is hidden. A refusal does not depend on the order, so the plan goes on
  /// until a gang could start. Otherwise, each account with a backlog would need a plan of its own.
  bool only_refuses_ = false;
  std::vector<Standing> standing_;
};

}  // namespace

Plan plan_in_sequence(const PlanContext& context, CycleNumber cycle,
                      const std::vector<Window>& windows, std::size_t most,
                      std::span<const Blocked> blocked) {
  return SequentialPlan(context, windows, blocked).run(cycle, most);
}

}  // namespace tessera::core
