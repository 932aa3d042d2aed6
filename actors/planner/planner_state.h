// SPDX-License-Identifier: Apache-2.0
// PlannerState: the planner's own copy of everything that is held, and the plans made on it.
//
// One owner: the planner's actor, or the calling thread of `schedule`. Only step() and retract()
// change the copy. What a plan takes from the copy also stands in its messages to shards and quota
// roots, with hashes that show whether the owners agree. Deterministic.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "actors/cache/cluster_cache.h"
#include "actors/capacity/owner_step.h"
#include "actors/capacity/shard_state.h"
#include "actors/fair_use/use_tracker.h"
#include "actors/planner/evaluation/plan.h"
#include "actors/planner/outgoing.h"
#include "actors/planner/policies/backfill.h"
#include "actors/planner/policies/overruns.h"
#include "actors/planner/wakeups.h"
#include "actors/preemption/new_admissions.h"
#include "actors/preemption/shared_searches.h"
#include "actors/quota/root_state.h"
#include "actors/quota/root_step.h"
#include "model/input.h"

namespace tessera::core {

struct PlanRequest {
  CycleNumber cycle = 0;
  std::vector<GangId> released;                    // workloads that give back what they hold
  std::vector<Input> updates;                      // of nodes, pods and budgets, in order
  std::shared_ptr<const Definitions> definitions;  // new ones; null: as before
  bool new_books = false;                          // they have other flavors, topologies or quota
  std::vector<Admitted> adopted;  // booked after the releases, whether they fit or not
  /// What these gangs keep. It is booked after the adoptions.
  std::vector<std::pair<GangId, std::shared_ptr<const Admission>>> shrunk;
  std::vector<Replace> replacements;  // planned after these, in this order
  /// By queue, and then the promised ones. None: only the rest is applied.
  std::vector<Window> windows;
  int round = 0;                // `rounds: Kueue`: its number
  std::size_t most = SIZE_MAX;  // workloads planned at most
  std::size_t most_placed = SIZE_MAX;
  std::int64_t now = INT64_MIN;
  std::shared_ptr<const PreemptionState> preemptions;
  std::map<std::string, Amounts> asked;  // Window::asked of the KAI Queues that have answered
  std::vector<Blocked> blocked;          // as QueueTracks::blocked()
  bool begins_instant = false;           // Pods may have started for all earlier admissions.
  std::vector<Sleeper> sleepers;         // These are compared with `updates`.
  std::optional<std::int64_t> arrival;   // With fair use, this is the time of the latest new gang.
  bool withholds_windows = false;        // Nothing may be admitted now, so holders may be missing.
  std::shared_ptr<const UseLedger> past_use;  // Redefine describes this.
};

/// A node whose cells belong to another shard from now on.
struct NodeMove {
  topology::NodeId node;
  ShardId from, to;
};

struct Owners;
struct RepairPlan;

struct PlanReply {
  Plan plan;
  /// The sleepers that the updates could help. They may come before the gangs of the windows, so
  /// none of those has had its turn if there are any.
  std::vector<SleeperId> helped;
  std::uint64_t parallel_searches = 0;
  /// Set when definitions changed, or nodes or pods changed so that the worlds could not follow.
  /// These owners replace the old ones before the steps.
  std::shared_ptr<Owners> owners;
  std::vector<NodeMove> moves;                                 // before the steps
  std::map<ShardId, std::shared_ptr<const ShardStep>> shards;  // those that are touched
  std::map<QuotaNode, std::shared_ptr<const RootStep>> roots;
};

/// The owners of capacity and quota, holding what the planner's copy says is held.
struct Owners {
  std::shared_ptr<const topology::CellMap> cells;   // the shards point at it
  std::vector<std::unique_ptr<ShardState>> shards;  // by ShardId
  std::map<QuotaNode, std::unique_ptr<RootState>> roots;
};

class PlannerState {
 public:
  PlannerState(std::shared_ptr<const Definitions> definitions, EngineOptions options);

  /// Makes the owners, before the first step. From then on they follow by steps.
  std::shared_ptr<Owners> make_owners();

  PlanReply step(const PlanRequest& request);
  /// Undoes placements and growths. `gangs` is in the order to undo them: the latest first.
  void retract(std::span<const GangId> gangs);

  const Definitions& definitions() const { return *definitions_; }
  const EngineOptions& options() const { return options_; }
  const Accounting& accounting() const { return accounting_; }
  const ShardLayout& layout() const { return layout_; }
  ClusterCache& worlds() { return model_->worlds; }
  const ClusterCache& worlds() const { return model_->worlds; }
  const Planner& planner() const { return model_->planner; }
  /// The hashes that the owners should have.
  const OwnerHashes& hashes() const { return hashes_; }
  PlanContext context() {
    return {definitions_.get(),
            &model_->planner,
            &model_->worlds,
            &options_,
            SIZE_MAX,
            now_,
            preemptions_.get(),
            &asked_,
            &model_->backfill,
            nullptr,
            use_ ? &*use_ : nullptr,
            &awaits_budget_};
  }
  /// Changes EngineOptions::now.
  void suppose_time(std::int64_t now) { options_.now = now; }
  /// Changes EngineOptions::past_use, and forgets what was charged since.
  void suppose_use(std::shared_ptr<const UseLedger> past);
  void suppose_budgets(BudgetCountsPtr counts) { options_.budget_counts = std::move(counts); }

 private:
  /// Everything that is made anew when definitions change, or when nodes or pods change so that the
  /// worlds cannot follow.
  struct Model {
    Model(std::shared_ptr<const Definitions> from, const EngineOptions& options, WorldState state,
          Accounting& accounting);
    std::shared_ptr<const Definitions> definitions;  // the others point into them
    ClusterCache worlds;
    Planner planner;
    Backfill backfill{worlds};
    Overruns overruns{worlds};
    bool is_prepared = false;
  };

  void take_state(const PlanRequest& request);
  void note_moved_gangs();
  std::vector<SleeperId> find_helped(const PlanRequest& request, bool anew);
  void prepare_searches();
  void charge(GangId gang);
  Plan plan(const PlanRequest& request);
  RepairPlan book_facts(const PlanRequest& request, Outgoing* outgoing);
  void reserve(const Plan& plan, Outgoing& outgoing) const;
  void note_new_admissions(const Plan& plan);
  void warn_of_tangles();
  void lay_out_shards();
  void hand_over_others(Owners& owners) const;
  /// Applies the updates of a request. False: everything was made anew.
  bool follow(const PlanRequest& request);
  bool follow(const Input& update);
  void tell_nodes(Outgoing& outgoing, PlanReply& reply);
  std::optional<NodeChange> change_of(topology::NodeId node) const;
  void move_home(topology::NodeId node, PlanReply& reply);

  std::shared_ptr<const Definitions> definitions_;
  EngineOptions options_;
  Accounting accounting_;
  std::unique_ptr<Model> model_;
  // Of the last request.
  std::int64_t now_ = options_.now;
  std::shared_ptr<const PreemptionState> preemptions_;
  std::map<std::string, Amounts> asked_;
  std::set<topology::NodeId> touched_;  // nodes that changed in this step
  NewAdmissions new_admissions_;
  SharedSearches shared_searches_;
  PreemptionState planned_;  // PlanContext describes this.
  Provisional provisional_ = Provisional::kOutdated;
  std::optional<UseTracker> use_;
  bool awaits_budget_ = false;  // A refused gang may start when a budget changes.
  // The layout and the hashes that the owners of capacity and quota should have.
  ShardLayout layout_;
  OwnerHashes hashes_;
  std::vector<std::uint64_t> node_hashes_;  // by NodeId
};

}  // namespace tessera::core
