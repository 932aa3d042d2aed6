// SPDX-License-Identifier: Apache-2.0
// WorkloadStore: the gangs of a server by "namespace/name", their bound pods, and which of them
// changed in this turn.
//
// One owner: ObjectStore. The first change of a gang in a turn makes a copy, so what was handed out
// never changes. It observes what the engine must hear of an admitted gang, and changes no phase
// itself.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "model/gang_order.h"
#include "model/workload_state.h"
#include "server/objects/cluster_objects.h"
#include "server/objects/hash_map.h"

namespace tessera::live {

using GangPtr = std::shared_ptr<const core::WorkloadState>;

/// What a gang counts in the limit on all objects: about the size of its Workload.
std::size_t bytes_of(const core::Workload& workload);
/// True if the receiver of effects has been told, or will be, to run the gang's pods.
bool may_run(const GangPtr& gang);

/// The label of the objects that `tessera loadtest` makes.
inline constexpr std::string_view kLoadTestLabel = "tessera.dev/loadtest";

/// True if its pods can run only on the nodes of a load test. Such a gang has no effects, and if it
/// is preempted, it holds its nodes for its whole grace period.
bool is_of_load_test(const core::Workload& workload);

/// What pods, objects or the receiver of effects say about a gang that holds something.
enum class Observation : std::uint8_t {
  kNone,
  kPodsReady,
  kPodsUnready,  // after they were ready
  kDeactivated,  // spec.active is false, or its admission was rejected
  kCheckFailed,
  kPodsGone,      // it is being evicted, has no bound pod, and the eviction is acknowledged
  kShedPodsGone,  // the same for the pods that a preemptor has taken from it
};

class WorkloadStore {
 public:
  /// Null: there is none.
  GangPtr find(const std::string& key) const;
  /// The same, before the changes of this turn.
  GangPtr find_as_of_last_turn(const std::string& key) const;
  const auto& all() const { return gangs_; }
  /// Keys of the gangs that were read from that object.
  std::vector<std::string> of_source(const std::string& source) const;
  /// Those that hold nothing and have not finished, in no order.
  std::vector<GangPtr> unadmitted() const;
  /// The levels that they name, sorted.
  std::vector<topology::NamedLevel> named_levels() const;
  /// As of the last end_turn(): whether a gang is in that namespace, or names that queue of it.
  bool has_any(const std::string& namespace_name, const std::string& queue = "") const;
  /// The sum of bytes_of(), as of the last end_turn().
  std::size_t bytes() const { return bytes_; }
  /// As of the last end_turn(): whether any gang is not of a load test.
  bool has_real_work() const { return real_ > 0; }
  /// Keys of the gangs whose admission names one of these hosts.
  std::set<std::string> on_hosts(const std::unordered_set<topology::Symbol>& hosts);

  /// A gang of a snapshot. It does not count as touched.
  GangPtr restore(core::WorkloadState gang);
  /// Adds or replaces a gang.
  void put(core::WorkloadState gang);
  /// To change anything but its name and its source.
  core::WorkloadState& edit(const std::string& key);
  void erase(const std::string& key);
  /// A bound pod came (1) or went (-1), and stays where it is in between. Its gang need not be
  /// known.
  void count_pod(const core::PodRecord& pod, bool ready, int sign);
  void note_new_pod(const std::string& key);
  /// The pod is gone, or has begun to terminate.
  void note_ended_pod(const core::PodRecord& pod);
  /// In this turn: the keys of their gangs, and their nodes.
  const std::set<std::pair<std::string, std::string>>& ended_pods() const { return ended_pods_; }
  /// The nodes on which a pod of the gang is bound and does not terminate.
  std::unordered_set<std::string_view> nodes_in_use(const std::string& key) const;
  /// Gives each touched workload slice that waits the pods of the one that it replaces.
  void replace_slices(std::int64_t now);
  void forget_new_pods() { with_new_pods_.clear(); }
  /// Moves the server's own placements to where new pods of theirs run (follow_pods.h).
  void follow_pods(const Nodes& nodes);
  /// Does what the order says, but for the eviction. False: the order is void.
  bool take(const core::GangOrder& order, std::int64_t now);
  bool take(const core::TakeBack& order, std::int64_t now);
  bool has_pods(const std::string& key) const { return pods_.contains(key); }

  /// Whether an eviction ends only when its effect is acknowledged. False forgets the open ones.
  void await_acknowledgements(bool awaits);
  /// Whether an eviction ends only with the order kStopped.
  void await_orders(bool awaits) { awaits_orders_ = awaits; }
  bool awaits_orders() const { return awaits_orders_; }
  /// Whether it matters that the pods of a gang that has started stop being ready.
  void watch_recovery(bool watches) { watches_recovery_ = watches; }
  /// An `evict` effect of that gang was opened (1) or acknowledged (-1).
  void count_evict(const std::string& key, int sign);
  /// The gang's eviction waits for no acknowledgement any more.
  void forget_evicts(const std::string& key);
  /// The receiver of effects will not run the gang's admission.
  void reject(const std::string& key);

  /// Ends the grace periods of a load test that are over.
  void advance(std::int64_t now);
  std::int64_t next_deadline() const {
    return in_grace_.empty() ? INT64_MAX : in_grace_.begin()->first;
  }

  /// What the engine has not acted on yet, by key.
  std::map<std::string, Observation> observations() const;
  /// The engine has heard all observations.
  void end_observations();
  bool settled() const { return due_.empty(); }

  /// Each gang that changed in this turn, as it was before; null: it is new.
  const std::map<std::string, GangPtr>& touched() const { return touched_; }
  void end_turn();

 private:
  /// Returns another slice that replaces the same workload, and that this one supersedes.
  GangPtr earlier_slice(const core::Workload& slice) const;
  struct Pods {
    std::unordered_set<const core::PodRecord*> bound;
    std::int64_t ready = 0, unready = 0;  // the second: without those that terminate
  };
  Observation observe(const std::string& key) const;
  Observation observe_recovery(const std::string& key) const;
  bool awaits_acknowledgement(const std::string& key) const;
  void look_at(const std::string& key);
  void index(const std::string& key, const GangPtr& before, const GangPtr& after);
  void count_use(const core::Workload& workload, int sign);
  void index_hosts(const std::string& key, const GangPtr& before, const GangPtr& after);

  HashMap<std::string, std::shared_ptr<core::WorkloadState>> gangs_;
  HashMap<std::string, std::set<std::string>> by_source_;
  HashMap<std::string, Pods> pods_;
  std::map<std::string, GangPtr> touched_;
  std::set<std::string> due_;  // gangs that may have an observation
  std::set<std::string> rejected_, reported_ready_, with_new_pods_;
  std::unordered_map<std::string, int> open_evicts_;
  bool awaits_acknowledgements_ = false, awaits_orders_ = false, watches_recovery_ = false;
  std::set<std::pair<std::string, std::string>> ended_pods_;
  std::int64_t now_ = INT64_MIN;
  // As of the last end_turn(). The second is made when it is first needed.
  std::unordered_set<std::string> unadmitted_;
  std::optional<std::unordered_map<topology::Symbol, std::set<std::string>>> by_host_;
  std::map<topology::NamedLevel, std::int64_t> gangs_by_level_;
  HashMap<std::uint64_t, std::int64_t> gangs_by_place_;  // by the hash of namespace and queue
  std::size_t bytes_ = 0;
  std::int64_t real_ = 0;
  std::set<std::pair<std::int64_t, std::string>> in_grace_;  // an end, and a key
};

}  // namespace tessera::live
