// SPDX-License-Identifier: Apache-2.0
// Tournament: which head of the queues of a tree comes next under fair sharing. At each cohort, the
// winners of its children compete with the bids of those children.
//
// One owner: the plan at hand. Bids are kept until an entry below them comes or goes, so the usage
// of a queue may change only between its take() and the next.
#pragma once

#include <array>
#include <functional>
#include <unordered_map>
#include <vector>

#include "actors/quota/fair_share.h"

namespace tessera::core {

class Tournament {
 public:
  /// The smaller wins, member by member.
  struct Bid {
    std::array<std::int64_t, 4> ranks{};
    Share share = {}, second_share = {};
    std::array<std::int64_t, 4> ties{};
    // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is in the comparison that the compiler writes
    friend auto operator<=>(const Bid&, const Bid&) = default;
  };
  /// What `node` bids for an entry of a queue at or below it.
  using Bidding = std::function<Bid(QuotaNode node, std::size_t entry)>;

  /// The ledger outlives this. All KAI Queues count as one tree.
  Tournament(const Ledger& ledger, Bidding bidding)
      : ledger_(ledger), bidding_(std::move(bidding)) {}

  /// The queue has no entry now.
  void enter(QuotaNode queue, std::size_t entry);
  /// Removes the winner of the tree of that queue, which has an entry. Of equal bids the smaller
  /// entry wins.
  std::size_t take(QuotaNode queue);

 private:
  struct Seat {
    QuotaNode node{};
    Seat* parent = nullptr;
    std::vector<Seat*> children = {};
    bool stale = true;
    Seat* winner = nullptr;                 // a leaf; null: there is no entry below
    std::optional<std::size_t> entry = {};  // of a leaf
    Bid bid = {};
  };
  static constexpr QuotaNode kAllOfKai{UINT32_MAX};

  Seat& seat(QuotaNode node);
  void play(Seat& at);

  const Ledger& ledger_;
  Bidding bidding_;
  std::unordered_map<QuotaNode, Seat> seats_;
};

}  // namespace tessera::core
