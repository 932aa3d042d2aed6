// SPDX-License-Identifier: Apache-2.0
// UseOrder: the order of the waiting gangs of accounts that compete by past use.
//
// A contest is a tree of such accounts. Each account has a heap of the bids of its children, so a
// turn costs a logarithm of their number at each level. One plan owns it.
#pragma once

#include <optional>
#include <vector>

#include "actors/fair_use/accounts.h"
#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

/// A gang as the fair orders see it.
struct Entrant {
  QueueOrder order;
  const PlanQueue* queue = nullptr;
  std::uint32_t lane = 0;  // Waiting describes this.
};

/// Looks up the queue and the lane. The queue is null if the gang has none.
Entrant entrant_of(const PlanContext& context, const QueueOrder& order);

/// Returns true if the two are in one contest.
bool compete(const PlanContext& context, const Entrant& a, const Entrant& b);

/// Returns true if the gang goes before the holder of a reservation, even without a reclaim.
bool outranks(const PlanContext& context, const Entrant& gang, const Entrant& holder);

/// What counts when an account is compared with its siblings.
struct AccountStanding {
  bool borrows = false;
  std::int64_t priority = 0, use = 0, weight = 1;

  /// The result is positive if this has had more use for its weight, and negative if less.
  int compare_use(const AccountStanding& other) const;
};

/// `gang` is the next gang of the account, or of one below it.
AccountStanding standing_of(const PlanContext& context, AccountId id, const Entrant& gang);

class UseOrder {
 public:
  using Contest = std::uint32_t;

  /// The context outlives this.
  explicit UseOrder(const PlanContext& context) : context_(context) {}

  /// After a take(), only the account of its gang may enter further gangs or change its use.
  Contest enter(const Entrant& gang, std::size_t number);
  /// Removes the first gang of the contest, and returns its number.
  std::optional<std::size_t> take(Contest contest);

 private:
  static constexpr std::uint32_t kNoSeat = UINT32_MAX;
  struct Bid {
    std::uint32_t entry = 0, from = kNoSeat;
    AccountStanding standing = {};
  };
  struct Seat {
    AccountId account = kNoAccount;
    std::uint32_t parent = kNoSeat, children = 0;
    std::vector<Bid> bids = {};
    /// These link the children that must bid again.
    std::uint32_t first_stale = kNoSeat, next_stale = kNoSeat;
  };

  Contest add_seats(AccountId account, const PlanQueue& queue);
  void mark_stale(std::uint32_t seat);
  Bid bid_of(std::uint32_t seat) const;
  bool loses(const Bid& a, const Bid& b) const;
  auto heap_order() const {
    return [this](const Bid& a, const Bid& b) { return loses(a, b); };
  }
  void push(std::uint32_t seat, const Bid& bid);

  const PlanContext& context_;
  std::vector<std::pair<Entrant, std::size_t>> entries_;
  std::vector<Seat> seats_;
  std::vector<std::uint32_t> seat_of_;  // by account; the last is above all KAI Queues
  std::vector<std::uint32_t> stale_;
};

}  // namespace tessera::core
