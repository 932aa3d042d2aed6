// SPDX-License-Identifier: Apache-2.0
// Start here. ObjectStore: the objects of a server as they were applied, what each was read as, and
// the gangs that they make.
//
// take() stores a change. derive() reads anew what the changes touch, as a Batch like the loader's,
// and says what differs. After any stream of changes, nodes, definitions, pods and waiting gangs
// are those of a fresh load. It refuses nothing: server/api does. No clock, no actors; one owner.
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "server/objects/cluster_objects.h"
#include "server/objects/gang_update.h"
#include "server/objects/workload_store.h"

namespace tessera::live {

struct Change {
  ObjectPtr object;  // if `deleted`, only its name counts
  bool deleted = false;
  bool fact = false;
  bool edit = false;  // of a Workload that the server made: the object is not stored
  std::vector<std::string> anew = {};  // admitted gangs that this fact contradicts
  bool resizes = false;                // other admitted gangs follow its new number of pods
};

struct PodChange {
  core::PodPtr record;
  bool is_gone = false;
};

/// What differs, besides WorkloadStore::touched().
struct Derived {
  ClusterChanges cluster;
  std::vector<core::Input> inputs;  // of those changes, and of pods
  std::vector<PodChange> pods;
  std::vector<core::GangSeat> seats;  // of managed pods, if they differ
  std::uint64_t hash = 0;             // of the inputs and of the gangs
  bool restarts = false;  // pods of exclusive groups run without an admission: only a new engine
                          // books their domains
};

class ObjectStore {
 public:
  /// An object and what it was read as.
  struct Kept {
    ObjectPtr object;                            // null from its deletion until derive()
    std::shared_ptr<const core::PodRecord> pod;  // as the engine knows it
    NodePtr node;
    bool ready = false;
  };
  struct Entry : Kept, Families::Member {
    std::string key;
    std::uint64_t seat = 0;            // hash of the last one that was told
    bool ignores_ready_count = false;  // The pods of its family say which replicas run.
  };
  /// An entry as a snapshot has it.
  struct Saved : Kept {
    Ties ties;
  };

  /// From the next derive() on, a gang that is not managed counts as running, and is not queued.
  void queue_only_managed(bool only) { only_managed_ = only; }
  /// Whether a managed gang is held until the objects of its claims exist.
  void await_claims(bool awaits) { awaits_claims_ = awaits; }
  /// `probe`: of the change's object, from cluster().reader().
  void take(const Change& change, Probe probe);
  /// Returns false if the order no longer applies.
  bool take(const core::GangOrder& order, std::int64_t now);
  /// `seq`: the number of the last row, for new uids. Unless `has_engine`, the result has no hash.
  Derived derive(std::int64_t now, std::uint64_t seq, bool has_engine = true);
  /// After derive(), in the same turn: these gangs have given back what they held, so their objects
  /// count again as they are now. Returns the inputs and seats that differ by that.
  Derived read_again(const std::vector<std::string>& released);
  /// True if derive() has nothing to do.
  bool settled() const {
    return cluster_.settled() && pending_.empty() && gangs_.settled() && !names_other_levels_;
  }

  /// Nodes, jobs and pods are not read again.
  void restore(Saved entry);
  void end_restore();

  /// Null: there is none.
  ObjectPtr find(const std::string& key) const;
  /// The stored Workloads that were made for the object.
  std::vector<ObjectPtr> workloads_of(const Object& owner);
  const auto& entries() const { return entries_; }
  /// Of all bodies, uncompressed, and of the gangs that they make or will make.
  std::size_t bytes() const { return bytes_ + gangs_.bytes() + growth_in_turn_; }
  /// By how many bytes the gangs would grow if the object were taken.
  std::size_t growth(const Object& object, const Probe& probe) const;
  /// The sum of Probe::further_gangs() since the last derive().
  std::size_t replicas_in_turn() const { return replicas_in_turn_; }
  /// The number of objects in that namespace.
  std::size_t count_in(const std::string& namespace_name) const;
  ClusterObjects& cluster() { return cluster_; }
  WorkloadStore& gangs() { return gangs_; }
  const WorkloadStore& gangs() const { return gangs_; }

 private:
  struct Pending {
    Cause cause;
    std::optional<Ties> ties;  // from the end of derive() on; until then the old ones count too
    std::optional<Linked> alone;
    std::optional<bool> ready;
    bool is_new = false;  // the server has just made the object, and its uid
    bool whole = false;   // its whole family must be read
    std::optional<ingest::ReplicaRange> only_replicas;  // as of Probe, if this is its only change
  };
  struct BoundPods {
    core::PodList pods;
    std::vector<core::GangSeat> seats;
    bool unknown_gangs = false;  // the objects make gangs that are not among the names
  };
  using Family = std::vector<Entry*>;
  using Names = std::map<std::string, std::string>;  // keys of gangs by identity_of()

  Entry& store(const std::string& key, ObjectPtr object);
  void forget(const Entry& entry);
  void mark(const std::string& key);
  void mark(Stale stale);
  void drop_unused(Stale& stale) const;
  void end_returned_workload(const Object& object);
  void add_cluster_inputs();
  void follow_named_levels();
  void read_pending();
  Family family_of(Entry& entry, bool pods);
  bool read_pods_alone(const Family& pods, const Family& owners);
  bool read_new_status(Entry& entry, ingest::ReplicaRange replicas);
  void read_family(const Family& family);
  void list_bound_members(const Family& family, Linked& linked);
  Names end_gangs(const Family& family, const Linked& linked, std::vector<std::string>& unread);
  std::string take_gang(Linked::Gang read, const std::string& key);
  BoundPods pods_of(const Family& family, const std::vector<std::string>& keys, const Names& names);
  void take_pods(const Family& family, const core::PodList& pods);
  void take_seats(std::vector<core::GangSeat> seats, const Names& renamed);
  void mark_active_jobs();
  void mark_takers_of_defaults();
  void add_ties(Entry& entry, const Ties& more);
  void done(Entry& entry);

  HashMap<std::string_view, std::unique_ptr<Entry>> entries_ =
      dense_map<decltype(entries_)>();  // by Entry::key
  std::size_t bytes_ = 0, pod_count_ = 0, growth_in_turn_ = 0, replicas_in_turn_ = 0;
  std::size_t jobs_with_status_ = 0;  // Workloads count too.
  HashMap<std::string, std::size_t> by_namespace_;
  /// By the hash of its name: a gang that waits may depend on such a priority class.
  std::bitset<1U << 16U> asked_classes_;
  bool knows_pods_ = false;  // pod_count_ was above 0 at the last derive()
  bool only_managed_ = false, awaits_claims_ = true;
  bool names_other_levels_ = false;  // since the last derive(), by read_again()
  ClusterObjects cluster_;
  Families families_;
  WorkloadStore gangs_;
  std::unordered_map<Entry*, Pending> pending_;
  // Of the derive() in progress.
  Derived derived_;
  std::vector<std::string> emptied_;  // sources of gangs that have lost their last bound pod
  std::int64_t now_ = 0;
  std::uint64_t seq_ = 0, uids_ = 0;
};

}  // namespace tessera::live
