// SPDX-License-Identifier: Apache-2.0
#include "actors/planner/policies/use_order.h"

#include <algorithm>
#include <utility>

#include "actors/fair_use/use_tracker.h"
#include "actors/planner/evaluation/sharing.h"
#include "actors/planner/policies/reclaim.h"

namespace tessera::core {
namespace {

/// A higher priority could evict the gang at once, so past use must not put that gang first.
bool ranks_lanes_by_priority(const PlanContext& context, const PlanQueue& queue) {
  return queue.preemption.within_queue != PreemptionPolicy::Whom::kNever &&
         context.options->profile.rounds == config::Rounds::kSequential;
}

/// Returns true if each resource group has a flavor in which the account has enough quota left. A
/// gang that grows asks for one pod of each pod set.
bool fits_own_quota(const PlanContext& context, QuotaNode node, const Entrant& gang) {
  const Ledger& quota = context.worlds->current().ledger();
  const Workload& workload = *gang.order.workload;
  Amounts asked;
  for (std::size_t p = 0; p < workload.quota_requests.size(); ++p)
    asked.add(
        workload.quota_requests[p].times(gang.order.grows ? 1 : workload.gang.pod_sets[p].count));
  return std::all_of(
      gang.queue->groups.begin(), gang.queue->groups.end(), [&](const PlanGroup& group) {
        return std::any_of(group.flavors.begin(), group.flavors.end(), [&](FlavorId flavor) {
          return std::all_of(asked.begin(), asked.end(), [&](const topology::Amount& each) {
            if (each.value == 0 || !group.covers(each.resource)) return true;
            const auto column =
                quota.column(node, context.definitions->flavors[index(flavor)].name, each.resource);
            return !column ||
                   each.value <= own_quota(context, node, *column) - quota.usage(node, *column);
          });
        });
      });
}

}  // namespace

Entrant entrant_of(const PlanContext& context, const QueueOrder& order) {
  const Directory& directory = context.definitions->directory;
  const PlanQueue* queue = directory.enter(*order.workload).queue;
  const bool has_lanes = queue != nullptr && Sharing(*context.options, *queue).within_queue;
  return {order, queue, has_lanes ? directory.local_queue(*order.workload, *queue) : 0};
}

bool compete(const PlanContext& context, const Entrant& a, const Entrant& b) {
  if (a.queue == nullptr || b.queue == nullptr || !a.queue->quota || !b.queue->quota) return false;
  const Sharing sharing(*context.options, *a.queue);
  if (a.queue == b.queue) return sharing.by_use();
  const Ledger& quota = context.definitions->ledger;
  return sharing.across_queues &&
         (a.queue->is_kai ? b.queue->is_kai
                          : quota.root(*a.queue->quota) == quota.root(*b.queue->quota));
}

bool outranks(const PlanContext& context, const Entrant& gang, const Entrant& holder) {
  if (!compete(context, gang, holder) || gang.order.recovers || holder.order.recovers)
    return plans_before(gang.order, holder.order);
  if (gang.queue == holder.queue)
    return gang.order.workload->priority > holder.order.workload->priority &&
           (gang.lane == holder.lane || ranks_lanes_by_priority(context, *gang.queue));
  if (!gang.queue->is_kai) return false;
  const auto [ours, theirs] =
      context.definitions->ledger.sides(gang.queue->quota.value(), holder.queue->quota.value());
  const std::vector<Account>& accounts = context.use->accounts();
  return accounts[static_cast<AccountId>(ours)].priority >
         accounts[static_cast<AccountId>(theirs)].priority;
}

int AccountStanding::compare_use(const AccountStanding& other) const {
  __extension__ using Wide = __int128;
  const Wide difference = Wide{use} * other.weight - Wide{other.use} * weight;
  return difference > 0 ? 1 : difference < 0 ? -1 : 0;
}

AccountStanding standing_of(const PlanContext& context, AccountId id, const Entrant& gang) {
  const Account& account = context.use->accounts()[id];
  AccountStanding own{.use = account.weight == 0 ? 1 : context.use->use_of(id),
                      .weight = account.weight};
  if (account.local_queue == nullptr) {
    own.borrows = !fits_own_quota(context, QuotaNode{id}, gang);
    own.priority = account.priority;
  } else if (ranks_lanes_by_priority(context, *gang.queue)) {
    own.priority = gang.order.workload->priority;
  }
  if (!gang.order.recovers) return own;
  // A recovering gang yields only to a higher priority in its own queue, and never to past use.
  return {false, account.local_queue == nullptr ? INT64_MAX : own.priority, -1, 1};
}

UseOrder::Contest UseOrder::enter(const Entrant& gang, std::size_t number) {
  const AccountId account = account_of(*context_.definitions, *gang.queue, gang.lane);
  const Contest contest = add_seats(account, *gang.queue);
  entries_.emplace_back(gang, number);
  push(seat_of_[account], {static_cast<std::uint32_t>(entries_.size() - 1)});
  return contest;
}

UseOrder::Contest UseOrder::add_seats(AccountId account, const PlanQueue& queue) {
  const std::vector<Account>& accounts = context_.use->accounts();
  const auto all_of_kai = static_cast<AccountId>(accounts.size());
  const QuotaNode node = queue.quota.value();
  const AccountId top = queue.is_kai
                            ? all_of_kai
                            : static_cast<AccountId>(Sharing(*context_.options, queue).across_queues
                                                         ? context_.definitions->ledger.root(node)
                                                         : node);
  seat_of_.resize(accounts.size() + 1, kNoSeat);
  for (std::uint32_t child = kNoSeat;; account = std::min(accounts[account].parent, all_of_kai)) {
    std::uint32_t& seat = seat_of_[account];
    const bool is_new = seat == kNoSeat;
    if (is_new) {
      seat = static_cast<std::uint32_t>(seats_.size());
      seats_.push_back({account});
    }
    if (child != kNoSeat) {
      seats_[child].parent = seat;
      ++seats_[seat].children;
      mark_stale(child);
    }
    if (!is_new || account == top) return seat_of_[top];
    child = seat;
  }
}

void UseOrder::mark_stale(std::uint32_t seat) {
  seats_[seat].next_stale = std::exchange(seats_[seats_[seat].parent].first_stale, seat);
}

UseOrder::Bid UseOrder::bid_of(std::uint32_t seat) const {
  const Seat& own = seats_[seat];
  const std::uint32_t entry = own.bids.front().entry;
  if (seats_[own.parent].children == 1) return {entry, seat};
  return {entry, seat, standing_of(context_, own.account, entries_[entry].first)};
}

bool UseOrder::loses(const Bid& a, const Bid& b) const {
  const AccountStanding &ours = a.standing, &theirs = b.standing;
  if (ours.borrows != theirs.borrows) return ours.borrows;
  if (ours.priority != theirs.priority) return ours.priority < theirs.priority;
  if (const int sign = ours.compare_use(theirs); sign != 0) return sign > 0;
  Entrant x = entries_[a.entry].first;
  const Entrant& y = entries_[b.entry].first;
  if (x.queue == y.queue && x.queue->strategy == QueueStrategy::kStrictFifo)
    x.order.due = y.order.due;
  return plans_before(y.order, x.order);
}

void UseOrder::push(std::uint32_t seat, const Bid& bid) {
  std::vector<Bid>& bids = seats_[seat].bids;
  bids.push_back(bid);
  std::push_heap(bids.begin(), bids.end(), heap_order());
}

/// It uses no recursion, since a chain of cohorts may be very long.
std::optional<std::size_t> UseOrder::take(Contest contest) {
  stale_.assign(1, contest);
  for (std::size_t i = 0; i < stale_.size(); ++i) {
    for (std::uint32_t child = std::exchange(seats_[stale_[i]].first_stale, kNoSeat);
         child != kNoSeat; child = seats_[child].next_stale)
      stale_.push_back(child);
  }
  for (std::size_t i = stale_.size(); i-- > 1;) {
    if (!seats_[stale_[i]].bids.empty()) push(seats_[stale_[i]].parent, bid_of(stale_[i]));
  }
  if (seats_[contest].bids.empty()) return std::nullopt;
  for (std::uint32_t seat = contest;; mark_stale(seat)) {
    std::vector<Bid>& bids = seats_[seat].bids;
    std::pop_heap(bids.begin(), bids.end(), heap_order());
    const Bid best = bids.back();
    bids.pop_back();
    if (best.from == kNoSeat) return entries_[best.entry].second;
    seat = best.from;
  }
}

}  // namespace tessera::core
