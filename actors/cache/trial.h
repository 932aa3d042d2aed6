// SPDX-License-Identifier: Apache-2.0
// Trial: temporary changes to a ClusterUsage, which are undone when the trial ends.
//
// Every search that asks "what if" on the planner's own usage does so through a trial, so that the
// count index follows by deltas. A trial changes capacity and quota, but not who holds what.
#pragma once

#include <forward_list>
#include <span>
#include <unordered_set>
#include <vector>

#include "actors/cache/cluster_usage.h"
#include "topology/closed_cells.h"

namespace tessera::core {

class Trial {
 public:
  enum class Scope : std::uint8_t { kAll, kOnlyQuota };

  /// `usage` outlives the trial.
  explicit Trial(ClusterUsage& usage, Scope scope = Scope::kAll) : usage_(usage), scope_(scope) {}
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;
  ~Trial() { undo(); }

  /// Frees what is held. `held` must stay valid until it is restored.
  void release(const Held& held);
  /// Undoes one release().
  void restore(const Held& held);
  /// Books something that nobody holds yet.
  void book(Held held);
  /// Keeps new pods off these cells.
  void close(std::span<const topology::CellId> cells, topology::Closure why);
  /// Returns a copy that stays valid as long as the trial.
  const Held& keep(Held held) { return kept_.emplace_front(std::move(held)); }
  /// Undoes all changes so far.
  void undo();

 private:
  void take(const Held& held);
  void give_back(const Held& held);

  ClusterUsage& usage_;
  Scope scope_;
  std::forward_list<Held> kept_;
  std::unordered_set<const Held*> released_;
  std::vector<const Held*> booked_;
  std::vector<std::pair<topology::CellId, topology::Closure>> closed_;
};

}  // namespace tessera::core
