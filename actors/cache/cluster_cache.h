// SPDX-License-Identifier: Apache-2.0
// ClusterCache: the books of three clusters. Current: what was read, and what was placed since.
// Empty: no workload and no pod holds anything. Healthy: empty, and every node is ready,
// schedulable and has all the devices that it was built with.
//
// One owner: the planner. The healthy world is built when it is first asked for; if no node is
// broken, it is the empty world. The empty and the healthy books use no quota either: there a
// workload is compared with the most that its queue can get. Live worlds follow nodes and pods in
// place where they can. For other changes, new worlds are made from their
// state.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/cache/capacity_changes.h"
#include "actors/cache/cluster_usage.h"
#include "actors/cache/holders.h"
#include "actors/cache/label_domains.h"
#include "actors/cache/room_limits.h"
#include "actors/cache/running_claims.h"
#include "actors/cache/siblings.h"
#include "config/profile.h"
#include "model/nvlink_domains.h"

namespace tessera::core {

/// (namespace, name)
using PodKey = std::pair<std::string, std::string>;

/// What worlds are made from: everything that exists except definitions.
struct WorldState {
  std::span<const topology::NodeRecord> nodes;  // sorted by name
  std::vector<topology::NodeRecord> own_nodes;  // live worlds only: `nodes` shows these
  SortedPods pods;                              // bound
  std::unordered_map<GangId, Admitted> live;    // workloads that hold something
  /// By key, workloads of the input with exclusive groups. They own domains while pods of them run.
  std::map<std::string, std::shared_ptr<const Workload>> exclusive;
  bool tolerates_cordon = false;  // A workload of the input may use cordoned nodes.
};
/// The state of an inventory, whose nodes outlive it. `live`: the state has its own nodes, which
/// may change.
WorldState state_of(const std::shared_ptr<const Inventory>& inventory, bool live);

/// Hears of each change of the current world, except promises.
class UsageWatcher {
 public:
  virtual ~UsageWatcher() = default;
  /// `held` stays as it is until the gang goes. A gang that grows goes, and comes again.
  virtual void came(const Admitted& gang, const Held& held) = 0;
  virtual void goes(GangId gang) = 0;
  /// A node or the usage of a pod has changed. `apply` changes a copy of the usage in the same way.
  virtual void changed(const std::function<void(ClusterUsage&)>& apply) = 0;
  /// Copies of the usage are void.
  virtual void invalidated() = 0;
};

class ClusterCache {
 public:
  /// `flavors`, `topologies` and the nodes of `state` outlive the worlds.
  ClusterCache(WorldState state, std::span<const Flavor> flavors,
               std::span<const topology::TopologySpec> topologies, const Ledger& ledger,
               const config::Profile& profile, const solver::IndexLimits& index,
               Accounting& accounting);

  ClusterUsage& current() { return *current_; }
  const ClusterUsage& current() const { return *current_; }
  ClusterUsage& empty();
  ClusterUsage& healthy();
  bool any_node_broken() const { return !broken_nodes().empty(); }
  /// By NodeId. Empty if all nodes are healthy.
  const std::vector<bool>& broken_nodes() const;

  /// By shape, what was found out on the empty world. It is forgotten when a node changes.
  std::unordered_map<std::string, DomainLevels>& domain_levels() { return domain_levels_; }
  const Cluster& cluster() const { return *cluster_; }
  std::span<const topology::NodeRecord> nodes() const { return state_.nodes; }

  /// Books a placed decision into the current world. `admitted`: the same decision, by names.
  void place(const Decision& decision, const Admitted& admitted);
  /// Books an admission of a record, by its names.
  void admit(const Admitted& admitted, Accounting& accounting);
  /// The same for a workload that holds something already: what it gets besides.
  void grow(const Decision& decision, const Admitted& added);
  void grow(const Admitted& added, Accounting& accounting);
  /// Takes back the last of these four for the workload: its last growth, or all. Returns what it
  /// gives back.
  Held retract(GangId gang);
  /// Gives back all that a workload holds in the current world, and forgets the workload.
  Held release(GangId gang);
  /// All workloads that hold something.
  const std::unordered_map<GangId, Admitted>& live() const { return state_.live; }
  const Holders& holders();
  RackSource rack_source();
  /// As RoomLimits::may_fit().
  bool may_fit(const RoomNeed& need, const Evictable& evictable) {
    return room_limits_.may_fit(need, evictable, rack_source());
  }
  /// Returns those of them that have this Workload::claimed_domain.
  std::vector<const Admitted*> claiming(const std::string& domain) const;
  Siblings& siblings() { return siblings_; }
  LabelDomains& label_domains() { return label_domains_; }
  /// The node may have been deleted since the worlds were made.
  std::optional<topology::NodeId> find_host(Symbol host) const;
  /// The result knows no deleted nodes.
  NodeOfHost by_host() const;
  /// The watcher outlives all later changes.
  void watch(UsageWatcher& watcher) { watchers_.push_back(&watcher); }
  /// What the usable nodes have, without what pods outside all queues use.
  const KaiAmounts& kai_total();

  /// How live worlds followed one change. Without `in_place` only the state has the change, and the
  /// worlds are invalid until they are made anew.
  struct Followed {
    bool in_place = true;
    std::optional<topology::NodeId> node;  // whose capacity, use or health may be another
  };
  Followed update_node(const topology::NodeRecord& record);
  Followed delete_node(Symbol name);
  Followed update_pod(const PodRecord& record);
  Followed delete_pod(const PodKey& key);
  /// From now on, changes() describes only later updates.
  void begin_updates();
  const CapacityChanges& changes() const { return changes_; }
  /// Nodes on which the use by pods without a workload changed since the last call, because the
  /// workload of such pods came or went.
  std::vector<topology::NodeId> take_touched() { return std::move(touched_); }
  /// Hands the state to the worlds that replace these.
  WorldState take_state();

  /// Shows the current world as if this node were healthy. Everything that is held stays where it
  /// is. Live worlds can mostly do so in place; others build a cluster for it.
  void as_if_healthy(topology::NodeId node, const std::function<void(ClusterUsage&)>& look);

 private:
  void book_state(ClusterUsage& books, RunningClaims& claims, Accounting& accounting) const;
  Followed add_node(const topology::NodeRecord& record);
  /// Returns false if the healthy world must be built anew.
  bool add_healthy_node(topology::NodeRecord record, ClusterUsage& healthy);
  /// Spares and claims know the hosts of their domains.
  bool counts_by_domain() const;
  Followed give_up();
  void forget_other_worlds();
  void forget_domains();
  void follow_in_other_worlds(topology::NodeId node, const topology::NodeRecord& before);
  void tell_goes(GangId gang);
  void add_occupant(const Admitted& admitted);
  void note_freed(topology::NodeId node, const Amounts& freed);
  /// `sign` is 1 for a pod that is counted from now on, and -1 for one that no longer is.
  void note_use(const PodRecord& pod, topology::NodeId node, int sign);
  void count_quota(const PodRecord& pod, bool counts, const Amounts& credit = {});
  /// Returns false if the claims cannot follow in place.
  bool follow_claims(const PodRecord& pod, bool runs);
  void note_sibling(const PodRecord& pod, int sign);
  void index_pod(const PodRecord& pod);
  void note_live(const Admitted& admitted);
  void note_growth(const Admitted& added);
  /// The bound pods of a workload, all or those on one node: by name of node, then of the pod.
  std::vector<const PodRecord*> pods_of(const std::string& workload) const;
  std::vector<const PodRecord*> pods_of(const std::string& workload, std::string_view node) const;
  /// The pods for which the assignment stands, or beside which it is counted. Empty if the workload
  /// has no assignment, or if the profile does not count its pods by where they run.
  std::vector<const PodRecord*> settling_pods(const Admitted& admitted) const;
  /// The workload of the pod, if it holds something.
  const Admitted* holder(const PodRecord& pod);
  /// The workload of the pod, if it has an assignment and the pod counts by where it runs.
  const Admitted* assigned(const PodRecord& pod);
  /// Counts these pods of one workload again. `admitted`: what it holds now, if anything.
  /// `near` may stand in for its holdings.
  void recount(const std::vector<const PodRecord*>& pods, const Admitted* admitted,
               const Held* near = nullptr);
  /// Counts those pods again on which a pod that came or went has a bearing.
  void recount_near(const PodRecord& pod, const Admitted& admitted);
  bool is_live() const { return !state_.own_nodes.empty(); }

  WorldState state_;
  bool stale_ = false;  // a change was not followed in place
  /// Until take_state() the list of nodes keeps its positions: a new node goes to its end or waits
  /// here, and a deleted one stays in the list as a node that is not ready.
  std::map<Symbol, topology::NodeRecord, topology::ByText> added_;
  std::set<Symbol, topology::ByText> deleted_;
  std::set<Symbol, topology::ByText>
      left_behind_on_;              // If one of these returns, its pods use quota again.
  bool may_claim_deleted_ = false;  // an admission with exclusive groups may name such a node
  using ByNode = std::map<std::string, std::set<PodKey>, std::less<>>;
  std::map<std::string, ByNode> pods_of_;  // by workload
  /// What the growths added that these worlds booked, by gang.
  std::unordered_map<GangId, std::vector<std::shared_ptr<const Admission>>> growths_;
  /// By workload, those of state_.live. Made when the first pod changes.
  std::optional<std::unordered_map<std::string, GangId>> gang_of_;
  /// The holdings of a gang by cell, so that one pod's change costs the same in a gang of any size.
  struct PartsByCell {
    std::multimap<topology::CellId, Held::Pods> parts;
    std::map<const PodRequest*, Held::Pods> samples;  // There is one part for each request.
    bool on_hosts = true;
  };
  std::unordered_map<GangId, PartsByCell> parts_;
  std::set<std::pair<std::string, GangId>> claiming_;
  Siblings siblings_{state_.live, state_.pods, by_host()};
  LabelDomains label_domains_;
  std::vector<topology::NodeId> touched_;
  std::span<const Flavor> flavors_;
  std::span<const topology::TopologySpec> topologies_;
  config::Profile profile_;
  solver::IndexLimits index_;
  std::vector<UsageWatcher*> watchers_;
  Ledger idle_;  // no quota is in use
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<ClusterUsage> current_;
  RunningClaims running_claims_;
  RoomLimits room_limits_;
  CapacityChanges changes_;
  bool has_new_borrower_ = false;  // since the last begin_updates()
  // Made on first use.
  std::optional<Occupants> occupants_;
  std::optional<Holders> holders_;
  std::optional<KaiAmounts> kai_total_;
  std::unique_ptr<ClusterUsage> empty_;
  std::unordered_map<std::string, DomainLevels> domain_levels_;
  mutable std::optional<std::vector<bool>> broken_;
  std::vector<topology::NodeRecord> healthy_nodes_;
  std::unique_ptr<Cluster> healthy_cluster_;
  std::unique_ptr<ClusterUsage> healthy_;
};

}  // namespace tessera::core
