// SPDX-License-Identifier: Apache-2.0
#include "actors/quota/tournament.h"

namespace tessera::core {

/// Makes the seats above it too.
Tournament::Seat& Tournament::seat(QuotaNode node) {
  Seat* below = nullptr;
  for (std::optional<QuotaNode> at = node; at;) {
    const auto [own, is_new] = seats_.try_emplace(*at, Seat{*at});
    if (below != nullptr) (below->parent = &own->second)->children.push_back(below);
    if (!is_new || *at == kAllOfKai) break;
    below = &own->second;
    at = !ledger_.has_parent(*at) && ledger_.is_kai(*at) ? kAllOfKai : ledger_.parent(*at);
  }
  return seats_.at(node);
}

void Tournament::enter(QuotaNode queue, std::size_t entry) {
  Seat* at = &seat(queue);
  at->entry = entry;
  for (; at != nullptr; at = at->parent) at->stale = true;
}

/// Without recursion, since a chain of cohorts may be very long.
void Tournament::play(Seat& top) {
  std::vector<Seat*> stale{&top};
  for (std::size_t i = 0; i < stale.size(); ++i) {
    for (Seat* child : stale[i]->children) {
      if (child->stale) stale.push_back(child);
    }
  }
  for (auto each = stale.rbegin(); each != stale.rend(); ++each) {
    Seat& at = **each;
    const Seat* best = nullptr;
    for (const Seat* child : at.children) {
      if (child->winner == nullptr) continue;
      const auto order = best == nullptr ? std::weak_ordering::less : child->bid <=> best->bid;
      if (std::is_lt(order) || (std::is_eq(order) && child->winner->entry < best->winner->entry))
        best = child;
    }
    at.winner = best != nullptr ? best->winner : at.entry ? &at : nullptr;
    if (at.winner != nullptr && at.parent != nullptr) at.bid = bidding_(at.node, *at.winner->entry);
    at.stale = false;
  }
}

std::size_t Tournament::take(QuotaNode queue) {
  Seat& top = seats_.at(ledger_.is_kai(queue) ? kAllOfKai : ledger_.root(queue));
  play(top);
  for (Seat* at = top.winner; at != nullptr; at = at->parent) at->stale = true;
  return *std::exchange(top.winner->entry, std::nullopt);
}

}  // namespace tessera::core
