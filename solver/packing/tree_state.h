// SPDX-License-Identifier: Apache-2.0
// TreeState: where a search of a gang tree stands: the domain of each group that has one, and where
// the pods of each leaf are. Every step can be undone.
//
// Belongs to one search; a copy is a private overlay for another thread. Always: the pods that are
// placed obey the chosen domains, what is free, and the quota. When placed pods stand in the way of
// others, all leaves that compete for these hosts are packed again, so a refusal is a proof.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <vector>

#include "solver/packing/host_choice.h"

namespace tessera::solver {

/// Sorts by host and makes one entry of several of a host.
void merge_hosts(std::vector<HostPods>& list);
std::int64_t pods_in(std::span<const HostPods> list);

class TreeState {
 public:
  explicit TreeState(const TreeProblem& problem);

  const ChosenDomains& domains() const { return domains_; }
  DomainCounts& counts() { return counts_; }
  /// By leaf; hosts ascending.
  const std::vector<std::vector<HostPods>>& placed() const { return placed_; }
  /// Pods that are placed at or below the group.
  std::int64_t placed_below(std::uint32_t group) const { return below_[group]; }
  /// Pods of the leaf that fit into the scope beside those that are placed.
  std::int64_t room_in(std::uint32_t leaf, Scope scope);

  // Both may pack pods anew. kBounded: that took `patience` steps more than a plain pass would.
  // After anything but kPlaced the caller goes back to a mark.
  TreeVerdict choose_domain(std::uint32_t group, std::uint32_t domain, Steps& steps,
                            std::int64_t patience);
  TreeVerdict place(std::uint32_t leaf, std::int64_t pods, Steps& steps, std::int64_t patience);
  /// Places up to `most` pods and moves none; returns how many.
  std::int64_t place_up_to(std::uint32_t leaf, std::int64_t most, Steps& steps);

  using Mark = std::size_t;
  Mark mark() const { return log_.size(); }
  void undo(Mark mark);

  /// Pods that are packed as one item: their scope, class, and group where that matters.
  using Lot = std::tuple<Scope, std::uint32_t, std::uint32_t>;
  /// Packings that were proved impossible.
  using Memo = std::set<std::map<Lot, std::int64_t>>;
  /// Hands over what this state has proved by itself.
  Memo take_memo() { return std::exchange(own_memo_, {}); }
  /// Tells this state and its copies. No copy may be at work meanwhile.
  void share(Memo memo) { shared_memo_->merge(memo); }

  /// While hasty, a domain where only a long packing could make room is passed over: place()
  /// refuses, and from then on choose_domain() does.
  void set_hasty(bool hasty) { hasty_ = hasty; }
  void forget_passed_over() {
    crowded_.clear();
    packed_.clear();
  }
  bool hasty() const { return hasty_; }
  void pass_over(Scope domain) { crowded_.insert(domain); }
  /// True while some domain is passed over. Then refusals prove nothing.
  bool passed_over() const { return hasty_ && !crowded_.empty(); }

 private:
  struct Undo {
    std::uint32_t number = 0;  // of the group or leaf
    bool is_leaf = false;
    std::vector<HostPods> before;  // of the leaf
  };
  using Wanted = std::map<std::uint32_t, std::int64_t>;  // pods, by leaf

  std::int64_t quota_allows(std::uint32_t leaf) const;
  Wanted placed_inside(Scope scope) const;
  Wanted competitors(Scope scope) const;
  TreeVerdict make_room(std::uint32_t leaf, std::int64_t in_all, Steps& steps,
                        std::int64_t patience);
  TreeVerdict pack_again(const Wanted& wanted, Steps& steps, std::int64_t patience);
  Lot lot_of(std::uint32_t leaf) const;
  void set_placed(std::uint32_t leaf, std::vector<HostPods> pods);
  void apply(std::uint32_t leaf, std::int64_t times);

  const TreeProblem* problem_;
  ChosenDomains domains_;
  DomainCounts counts_;
  PrivateRoom room_;
  FilledDomains filled_;
  std::vector<std::int64_t> quota_;  // that is left
  std::vector<std::vector<HostPods>> placed_;
  std::vector<std::int64_t> below_;
  std::set<std::pair<Scope, std::uint32_t>> by_scope_;  // the leaves that have pods
  std::vector<Undo> log_;
  bool hasty_ = false;
  std::map<Scope, std::int64_t> packed_;  // steps of hasty packings
  std::set<Scope> crowded_;
  Memo own_memo_;
  std::shared_ptr<Memo> shared_memo_ = std::make_shared<Memo>();
};

}  // namespace tessera::solver
