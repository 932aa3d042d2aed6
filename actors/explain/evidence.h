// SPDX-License-Identifier: Apache-2.0
// Evidence: the facts behind one refusal: what each level needs and has, which of them binds, the
// nodes that were left out, which workloads hold the room, and what would help.
//
// Plain values. Explainer and find_remedies() make them on request (`explain`, `-o json`), never on
// the decision path. output/text and output/json write them out: tables, JSON and conditions all
// read this one record, and none of them computes what binds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/decision.h"
#include "model/gang_id.h"
#include "model/inventory.h"
#include "model/nvlink_domains.h"
#include "model/sibling_census.h"
#include "model/use_ledger.h"
#include "model/workload.h"
#include "solver/trees/tree_reasons.h"
#include "topology/domain_tree.h"

namespace tessera::core {

using topology::Symbol;

/// A change that can be tried together with all waiting gangs.
struct Scenario {
  std::vector<std::string> finished = {};                      // These are keys of workloads.
  std::vector<std::pair<std::string, std::string>> pods = {};  // These pods have ended.
  std::vector<topology::NodeRecord> nodes = {};
  std::shared_ptr<const Workload> request = {};  // If it is set, the gang asks for this.
};

/// The rule by which one account goes before another. The first that tells them apart decides.
enum class Precedence : std::uint8_t {
  kReservation,
  kRecovery,
  kOwnQuota,
  kPriority,
  kLessUse,
  kOrder
};

/// The place of a waiting gang in its ClusterQueue or KAI Queue. It is 0 if the gang is in none.
struct QueuePosition {
  std::int64_t position = 0, queue_length = 0;
};

/// The other gangs that want the same nodes or quota as a waiting gang.
struct Competition {
  std::int64_t position = 0, queue_length = 0;  // The position counts from 1, and 0 is none.
  std::int64_t rivals = 0;
  std::vector<std::shared_ptr<const Workload>> ahead = {};  // These rivals may be served first.
  bool is_order_fixed = true;  // It is false if shares, rounds or reclaiming decide.
  /// Some of them are admitted or have a promise, and a Scenario does not plan those.
  bool has_unplanned = false;
  /// If past use orders the gang, these are its account and up to five that go first.
  std::optional<AccountShare> account = {};
  std::vector<std::pair<std::string, Precedence>> accounts_ahead = {};
};

/// One remedy. It was solved again on a copy before it is reported.
struct Remedy {
  enum class Kind {
    kFinish,
    kUncordon,
    kRepair,
    kRelax,
    kTolerate,
    kQuota,
    kDrop,
    kPolicy,  // its queue preempts gangs of lower priority
    kHead     // it is the head of its queue
  } kind = Kind::kFinish;
  /// Workload display name ("job/a", several joined by " and "), Node name, level label that
  /// becomes preferred, taint text; kQuota: "nvidia.com/gpu in flavor gb200"; kDrop: "spread" or
  /// "exclusive domains".
  std::string subject;
  bool enough = false;
  std::int64_t fits = 0, need = 0;  // when not enough: how far it gets, in pods
  std::vector<std::shared_ptr<const Workload>> evicts = {};  // kPolicy and kHead
  std::vector<std::string> jobs = {};  // With kFinish, these jobs or pods must end.
  std::optional<Scenario> scenario = {};
  bool starts = false;           // It is enough even beside the other waiting gangs.
  bool fits_when_empty = false;  // A gang that can never fit would then only wait.
};

/// A remedy with more jobs than this does not name them, because some may not be needed.
inline constexpr std::size_t kMostJobsOfRemedy = 64;

/// What one level needs and has, in pods. There is an entry for each level where the request wants
/// pods together: slice layers, the required or preferred level and the levels above. Where pods
/// may spread (preferred, unconstrained, slices), the last entry is about the whole cluster: it
/// has no `best`, and `have` is the sum over all domains of level 0. In a group, `need` and `have`
/// are those of the workers, beside their leader where the domain has room for it.
struct LevelEvidence {
  int level = 0;
  bool cluster = false;
  bool preferred = false;  // a wish: it never stands in the way
  /// More than 1: whole slices of so many pods are counted. Both numbers are multiples of it.
  std::int64_t slice = 1;
  /// Pods that the request needs in one domain of the level, and that the best one can take now,
  /// after the pod sets that come before.
  std::int64_t need = 0, have = 0;
  /// The domain that takes the most pods now; of equals the one that takes the most when empty,
  /// then the one with the smallest path.
  std::optional<topology::DomainId> best;
  /// The most that any domain takes with nothing running and every node healthy (worlds.h).
  std::int64_t healthy_have = 0;
  /// False: the leader finds no place there.
  bool leads = true, healthy_leads = true;
};

/// How many pods the level lacks now.
inline std::int64_t short_of(const LevelEvidence& level) {
  return level.need > level.have ? level.need - level.have : 0;
}

/// What stands in the way, if it is room.
struct Binding {
  std::size_t pod_set = 0;  // that fails; of a group the workers
  std::optional<std::size_t> leader;
  std::size_t level = 0;  // in Evidence::levels: the finest that is short, else the last
  /// The request can never fit: the numbers that count are those of the healthy, empty cluster.
  bool at_best = false;
  std::int64_t need = 0, have = 0;  // of that level, in pods; `have` as `at_best` says
  bool leader_short = false;        // the workers would fit, the leader beside them does not
  /// The resource that runs out first on most hosts of the best domain. Empty: filters, not room,
  /// keep the pods from its hosts.
  Symbol resource;
  /// What one pod asks of the resource, and the most that any host has when empty and healthy.
  std::int64_t asked = 0, largest = 0;
};

/// How many nodes of each cause are named where a cluster may be told of in thousands of refusals.
inline constexpr std::size_t kMostNamedNodes = 64;

struct NodeCause {
  std::string text;           // "resource nvidia.com/gpu", "taint k=v:NoSchedule", "cordoned", ...
  std::size_t count = 0;      // of nodes
  std::vector<Symbol> nodes;  // their names, byte order; the first ones only, below kRemedies
};

/// Who holds room in the contested domain: a gang, or bound pods that belong to no gang.
struct Blocker {
  std::optional<GangId> gang;           // nothing: bound pods
  std::optional<std::size_t> workload;  // position in Inventory::workloads; nothing: not in there
  std::string name, namespace_name;     // "job/a"; "pod/x" of a pod without an owner
  std::int64_t pods = 0;                // its pods that hold the room
  std::optional<topology::DomainId> domain;  // nothing: several domains of level 0
  /// All its bound pods that count by themselves, there and elsewhere: positions in
  /// Inventory::pods.
  std::vector<std::size_t> bound;
};

/// Why a gang tree finds no place. Names as people know them.
struct TreeEvidence {
  std::string left_out;     // of a placed gang: the optional group that `group` keeps out
  std::string group = ".";  // the group that fails: "worker/worker-0"; of the root "."
  solver::TreeCause cause = solver::TreeCause::kUnknown;
  std::string level, topology;  // whose domain it must share; empty: anywhere in the cluster
  std::string best;             // path of the domain that takes most of it; empty: none takes a pod
  std::string pod_set;          // that is short there
  std::int64_t need = 0, fits = 0;               // pods of it
  std::int64_t beside = 0, siblings_needed = 0;  // as in solver::TreeReasons
  std::int64_t all_pods = 0, most_domains = 0;   // of maxDomains; `need` is an even part then
  bool several_topologies = false;               // groups above may bind it in another topology
  std::vector<std::string> blocked_by;           // siblings in its way; of slices: none
  std::vector<std::uint32_t> hosts;              // of the best domain; without one, all
  bool exhaustive = true;                        // proved; false: the search ran out of steps
};

/// When a gang that lacks only room should start. Times are nanoseconds.
struct EstimatedStart {
  std::int64_t time = 0, now = 0;
  bool is_guess = false;                                         // a gang in its way has no limit
  bool reserved = false;                                         // it is the holder of these hosts
  std::vector<std::shared_ptr<const Workload>> in_the_way = {};  // the last to end first
  std::vector<PodSetDecision> pod_sets = {};                     // empty: it follows a holder
  std::shared_ptr<const EstimatedStart> by_limits =
      {};  // Beside a guess, it fits then for certain.
};

/// A reservation keeps off only the gangs behind its holder.
inline bool may_start_later(const EstimatedStart& start, const Competition& others) {
  return start.reserved ? !others.ahead.empty() : others.rivals > 0;
}

/// What keeps a gang with the reason Reserved from starting.
struct HeldBack {
  std::shared_ptr<const Workload> holder;
  std::int64_t until = 0;
  std::int64_t longest_limit = 0;  // seconds with which it would start now; 0: there are none
  bool starts = false;             // That limit is enough even beside the other waiting gangs.
};

/// Whom a gang with the reason Patience would evict now, and when it stops waiting.
struct PatientWait {
  double gpu_hours = 0;                // The victims would lose this much.
  std::int64_t until = 0, latest = 0;  // The first is for the present cost, and the second for any.
  std::vector<std::shared_ptr<const Workload>> victims = {};
};

/// How much of the evidence is made. kReason: what binds, and the nodes left out if they are the
/// reason: all that a row of a table tells. kFacts: also the nodes by cause, kMostNamedNodes of
/// each by name, and who holds the room. kRemedies: also the names of all nodes, and remedies, each
/// of which costs a placement.
enum class Depth : std::uint8_t { kReason, kFacts, kRemedies };

struct Evidence {
  std::string flavor;  // the flavor the evidence is about
  bool open = false;
  std::vector<LevelEvidence> levels;  // finest first
  std::optional<Binding> binding;     // there is one if there are levels
  std::optional<TreeEvidence> tree;   // of a gang tree, in place of levels
  /// Of a gang tree that is placed: the optional groups that were left out, and why.
  std::vector<TreeEvidence> groups_left_out;
  std::string growth_obstacle;  // This says why a placed gang tree has no more pods.
  /// Even an empty, healthy host takes only one pod, so pods can be counted as hosts.
  bool whole_hosts = false;
  /// The rule that the gang's ComputeDomain sets. It is absent if the gang was not evaluated, and
  /// below kRemedies also if it preempts or is placed.
  std::optional<DomainLevels> domain_levels;
  std::vector<SiblingCensus> siblings;  // A waiting gang has one for each of its rules.
  std::int64_t looked_at = 0;           // leaves in the tree now
  std::vector<NodeCause> without_room, left_out;
  /// Hosts that take no pods though they may have room (topology/closed_cells.h).
  std::vector<NodeCause> closed;
  std::vector<Blocker> blockers;
  std::vector<Remedy> remedies;
  bool preempts_in_vain = false;  // its queue allows evictions, and none that it allows would help
  std::vector<std::string> local_queues;  // With QueueMissing, the namespace has these.
  // Only at kRemedies.
  Competition competition;
  std::optional<EstimatedStart> start;
  std::optional<HeldBack> held_back;
  std::optional<PatientWait> patient;
  std::optional<std::int64_t> insists_until;  // Waiting describes this.
  std::optional<std::int64_t> due;            // It cannot reserve hosts until this later time.
  std::string preemption_limit;  // This says what besides its queue keeps it from evicting.
};

}  // namespace tessera::core
