// SPDX-License-Identifier: Apache-2.0
// OfflineScheduler: one run of the cycle over an Inventory, in the calling thread, until nothing
// more can be placed (`schedule`).
//
// Start here to see how the parts fit: Directory (which queue a workload enters), QueueState (which
// gang is next), PlannerState (plans), Planner (one evaluation: flavors, quota, placement),
// ClusterCache and ClusterUsage (what is held), ShardState and RootState (the owners of capacity
// and quota), Cycle (the steps and their order), LocalEngine (all parts in one thread), Judge and
// Explainer (why a workload is refused). Not thread-safe. Deterministic: the same inventory and
// profile give the same decisions, in whatever order the input came.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "actors/cache/accounting.h"
#include "actors/engine/live_inventory.h"
#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "actors/planner/evaluation/engine_options.h"
#include "model/decision.h"
#include "model/inventory.h"
#include "model/replacement.h"

namespace tessera::core {

class OfflineScheduler : public ClusterView {
 public:
  OfflineScheduler(std::shared_ptr<const Inventory> inventory, const EngineOptions& options);
  /// The same, with an inventory that nobody else keeps.
  OfflineScheduler(Inventory inventory, const EngineOptions& options);
  /// With an inventory that follow() changes. Definitions stay, and no node goes.
  OfflineScheduler(std::shared_ptr<LiveInventory> inventory, EngineOptions options);
  ~OfflineScheduler() override;

  const Inventory& inventory() const;
  const EngineOptions& options() const;
  const Accounting& accounting() const;

  struct Replaced {
    std::size_t workload = 0;  // position in Inventory::workloads
    Replacement replacement;
  };
  /// Before run(): finds nodes for the admitted gangs that lack some. In queue order.
  std::vector<Replaced> replace();
  /// Plans the given waiting workloads (indexes into Inventory::workloads) in queue order until
  /// nothing more can be placed. Each sees the placements before it. Returns a decision for each:
  /// first the placed ones in the order of their placement, then the refused ones in queue order.
  /// The workloads in `sparing` search for no victims.
  std::vector<Decision> run(const std::vector<std::size_t>& to_place,
                            const std::set<std::size_t>& sparing = {});
  struct Evicted {
    std::vector<Eviction> all;                   // by round, preemptor and victim
    std::optional<std::pair<int, int>> repeats;  // rounds that --evict would repeat for ever
  };
  /// Of the last run.
  const Evicted& evicted() const;

  /// True if a run of this workload alone refuses it as a run of all waiting ones would, unless
  /// one of those may reserve.
  bool stands_alone(std::size_t workload) const;
  /// Returns false if none of these waiting workloads can be due for a reservation now.
  bool may_reserve(const std::vector<std::size_t>& waiting) const;
  /// After run(): these workloads wait, although that run may not have planned them.
  void suppose_waiting(std::vector<std::size_t> waiting);
  /// Returns the rivals of a workload among those that wait after the last run.
  Competition competition(std::size_t workload);
  /// Returns the position of each of these workloads, if they are all that wait.
  std::vector<QueuePosition> positions(const std::vector<std::size_t>& waiting);
  /// Takes back what earlier runs placed, and applies the changes. The cost grows with the
  /// workloads that they touch. Needs a LiveInventory. False: it cannot follow these, and must not
  /// be used any more.
  bool follow(const InventoryChanges& changes);
  /// Returns how often the cells and the capacity have been built anew.
  std::uint64_t rebuilds() const;

  /// Changes EngineOptions::now for later runs and explanations.
  void suppose_time(std::int64_t now);
  /// Changes EngineOptions::past_use in the same way.
  void suppose_use(std::shared_ptr<const UseLedger> past);
  void suppose_budgets(BudgetCountsPtr counts);
  /// Finds the reservations as if these workloads waited too, without planning them.
  void reserve_for(const std::vector<std::size_t>& waiting);

  /// The evidence of a refusal of the last run, on the state after that run. With a LiveInventory,
  /// remedies take that run back, and may move admitted workloads to new positions.
  Evidence explain(const Decision& decision, Depth depth);

  // The cluster as it is after the last run.
  const Workload& workload(std::size_t id) const override;
  const config::Profile& profile() const override;
  std::span<const topology::NodeRecord> nodes() const override;
  std::span<const FlavorRecord> flavors() const override;
  const ClusterQueueRecord* cluster_queue(const std::string& name) const override;
  std::span<const RefusedObject> refused() const override;
  const solver::FlavorView* view(const std::string& flavor, bool open = false) const override;
  std::vector<std::string> topology_flavors() const override;
  const topology::Capacity& capacity() const override;
  /// Admitted workloads of the input and those placed by run().
  std::vector<Holding> holdings() const override;
  /// After reserve_for(), or an explanation with remedies.
  std::vector<ReservedHosts> reserved() const override;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace tessera::core
