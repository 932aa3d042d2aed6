// SPDX-License-Identifier: Apache-2.0
// ClusterPast: when the workloads and nodes of the API server were last in each state that the
// checks ask about. Times are those of the event loop.
#pragma once

#include "tests/server/simulation/network.h"
#include "tests/server/simulation/tree_service.h"

namespace tessera::simulation {

inline constexpr std::int64_t kNever = INT64_MIN, kStill = INT64_MAX;

/// A name without an entry has the time kNever. The leader's horizon can be negative, so 0 is a
/// time.
class LastTimes {
 public:
  std::int64_t& operator[](const std::string& name) {
    return times_.try_emplace(name, kNever).first->second;
  }
  std::set<std::string> since(std::int64_t time) const {
    std::set<std::string> names;
    for (const auto& [name, last] : times_) {
      if (last >= time && last != kNever) names.insert(name);
    }
    return names;
  }

 private:
  std::map<std::string, std::int64_t> times_;
};

struct WorkloadPast {
  std::int64_t least = INT64_MAX;  // This is the lowest minimum size that it has had.
  std::set<std::int64_t> priorities;
  std::set<std::string> queues;
  std::int64_t changed = kNever;  // Its object changed, or one of its pods ended.
  std::int64_t waited = kNever, started_pod = kNever, suspended = kNever, inactive = kNever;
  std::int64_t waited_since = kNever;  // Its latest wait began at this time.
  std::int64_t created_pod = kNever;
  std::int64_t missed_pod = kNever;  // A pod was deleted or ended, or the Gang got a further slot.
  std::int64_t had_pods = kNever;    // Enough of its pods existed for its minimum size.
  std::int64_t incomplete = kNever, incomplete_since = kNever;
  std::int64_t lost_node = kNever;  // A slot was on a broken node, and it was not whole since.
  /// For each node of its slots, the leader knew all that preceded this time when it chose the
  /// node.
  std::map<std::string, std::int64_t> chosen_after;
  /// The GPUs of its minimum size were never below the first, and never above the second.
  std::int64_t fewest_gpus = INT64_MAX, most_gpus = 0;
};

struct NodePast {
  std::int64_t changed = kNever, usage_changed = kNever;
  std::int64_t unhealthy = kNever, unreachable = kNever, relabeled = kNever;
  std::string rack;                      // A deleted node keeps it.
  std::int64_t drained = kNever;         // It was cordoned or deleted.
  std::int64_t guarded = kNever;         // It had an idle check that a budget covers.
  std::int64_t new_idle_check = kNever;  // Another scheduler has bound one to it.
};

class ClusterPast {
 public:
  ClusterPast(Network& network, Workloads& workloads);

  const std::map<std::string, WorkloadPast>& workloads() const { return by_workload_; }
  const WorkloadPast& workload(const std::string& name) { return by_workload_[name]; }
  /// Only the times of being incomplete are set for a replica of the TreeService.
  const WorkloadPast& replica(const std::string& name) { return by_replica_[name]; }
  const std::map<std::string, NodePast>& nodes() const { return by_node_; }
  const NodePast& node(const std::string& name) { return by_node_[name]; }
  /// Returns when the object last came, went or got another spec.
  std::int64_t changed(const std::string& resource, const std::string& name) {
    return changed_[resource + "/" + name];
  }

  /// Returns true if the other queue is in the same cohort, and has borrowed since that time.
  bool may_reclaim(const std::string& own, const std::string& other, std::int64_t since);
  /// Gangs that are being evicted do not count.
  bool has_borrowed_throughout(const std::string& queue, std::int64_t since) {
    return within_quota_[queue] < since;
  }

  void set_protected_gpus(std::int64_t gpus) { protected_gpus_ = gpus; }
  std::int64_t protected_gpus() const { return protected_gpus_; }
  /// Returns true if the first workload may have had the right to displace the second since then.
  bool may_displace(const WorkloadPast& gang, const WorkloadPast& victim, std::int64_t since) const;
  /// Returns true if the Job lacks a pod, and a real controller may still be waiting to create it.
  bool may_back_off(const std::string& name);
  /// Counts the running pods of a workload whose nodes exist.
  std::int64_t running(const std::string& name);
  /// Returns the racks of those pods that have this part_of().
  std::set<std::string> racks(const std::string& name, const std::string& part = {});
  PodsByLeaf count_by_leaf(const std::function<bool(const Json&)>& counts);
  /// Tests the pod's pool, node selector and volume.
  bool may_use(const Json& pod, const Json& node);
  /// Returns by node the GPUs that released pods use or that Gangs hold for pods.
  std::map<std::string, std::int64_t> booked_gpus();
  /// Returns by queue at least the GPUs that admissions, promises and pods are charged for.
  std::map<std::string, std::int64_t> charged_gpus();
  /// Returns the GPUs of the queue's pods that have left their nodes since that time.
  std::int64_t gpus_freed_since(const std::string& queue, std::int64_t since);
  /// Returns true if the queue can get that many GPUs more without borrowing.
  bool has_own_quota(const std::string& queue, std::int64_t gpus,
                     std::map<std::string, std::int64_t> charged);

 private:
  void follow(const std::string& resource, const Json& before, const Json& after);
  void note_charges();
  void note_idle_checks();
  void note_node(const Json& before, const Json& after);
  void note_pod(const Json& before, const Json& after);
  void note_gang(const Json& before, const Json& after);
  void note_workload(const std::string& name);
  void note_size(WorkloadPast& past, const Json& owner, std::int64_t succeeded);
  bool is_broken(const std::string& node);
  void note_lost_nodes();
  void note_tree(const Json& group);
  void note_waiting(WorkloadPast& past, bool waits);
  void note_incomplete(WorkloadPast& past, bool is_incomplete);
  void note_terms(WorkloadPast& past, const Json& owner, const Json& spec);
  void note_kueue_workload(const Json& before, const Json& after);
  void note(std::int64_t& last, bool holds) const {
    last = holds ? kStill : std::min(last, loop_.now());
  }

  Network& network_;
  EventLoop& loop_ = network_.loop;
  FakeApiServer& server_ = network_.server;
  Workloads& workloads_;
  const std::int64_t began_ = loop_.now();
  std::map<std::string, WorkloadPast> by_workload_, by_replica_;
  std::map<std::string, NodePast> by_node_;
  LastTimes changed_, borrowed_, within_quota_;
  LastTimes terminated_, got_slot_;  // by pod, and by "WORKLOAD/NODE"
  std::map<std::string, std::multimap<std::int64_t, std::int64_t>>
      freed_;  // GPUs by queue and time
  std::int64_t protected_gpus_ = 0;
};

}  // namespace tessera::simulation
