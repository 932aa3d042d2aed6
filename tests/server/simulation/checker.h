// SPDX-License-Identifier: Apache-2.0
// Checker: verifies the guarantees from the objects of the API server alone. It shares no code
// with the product.
#pragma once

#include <span>

#include "tests/server/simulation/deadline_checker.h"
#include "tests/server/simulation/repair_checker.h"
#include "tests/server/simulation/restart_checker.h"
#include "tests/server/simulation/stop_checker.h"

namespace tessera::simulation {

class Checker {
 public:
  /// From now on it checks guarantees 1, 2 and 4 at each release.
  Checker(Network& network, Workloads& workloads);

  /// From now on it checks guarantee 3.
  void check_stops(bool holds_room = true) {
    stops_.emplace(network_, workloads_, past_, holds_room);
  }
  /// The replicas have this value of `replacement.protectedGpus`.
  void allow_displacement(std::int64_t protected_gpus) { past_.set_protected_gpus(protected_gpus); }
  /// The replicas have kubernetes.forceDeleteStuckPods.
  void allow_force() { allows_force_ = true; }
  /// From now on it checks guarantee 8.
  void check_repairs() { repairs_.emplace(network_, workloads_, past_); }
  /// From now on it checks guarantee 9.
  void check_restarts() { restarts_.emplace(network_, workloads_, past_); }
  /// From now on it checks that no wait outlasts its deadline.
  void check_deadlines(const ReplicaOptions& options) {
    deadlines_.emplace(network_, workloads_, past_, options);
  }
  /// From now on it does not check guarantee 2.
  void ignore_quota() { checks_quota_ = false; }
  /// Returns true if the running pod can take its whole node without harm to any workload.
  bool may_grow_in_place(const Json& pod);
  /// Checks guarantees 5 and 6 in a cluster that has come to rest.
  void check_progress();
  /// Compares the GPUs that the planner counts on each node with the pods and slots at rest.
  void check_usage(const std::map<std::string, std::int64_t>& planned);
  void report(int guarantee, const std::string& violation) {
    network_.report(guarantee, violation);
  }
  /// Returns the first violation, which begins with "guarantee N", or an empty text.
  const std::string& violation() const { return network_.findings.violation; }

 private:
  /// GPUs that released pods use.
  struct Usage {
    std::map<std::string, std::int64_t> by_node, by_queue;
  };
  /// What a Gang has held since it last had no admission.
  struct Recorded {
    std::set<std::string> nodes;
    std::set<std::pair<std::int64_t, std::string>> ranks;  // Each rank has had these nodes.
    std::string queue;
    std::int64_t slots = 0;
    std::set<std::string>
        replicas;  // These replicas of a PodGroup have had slots for their minimum.
    bool has_relabeled_node = false;
  };

  /// A running workload of another queue.
  struct Borrower {
    std::string queue;
    std::int64_t gpus = 0;
    std::map<std::string, std::int64_t> by_node;
  };

  using FitTest = std::function<bool(Usage&)>;
  using Holders = std::span<const Json* const>;  // Their Gangs show a reserved start.

  void follow(const std::string& resource, const Json& before, const Json& after);
  void note_record(const Json& gang);
  void check_node(const std::string& name, std::int64_t gpus, const Json& pod,
                  const std::string& what);
  void check_force(const Json& pod);
  void check_release(const Json& pod);
  void check_rank(const Json& pod, const std::string& what, const Recorded& gang);
  void check_place(const Json& pod, const std::string& what);
  void check_siblings(const Json& pod, const std::string& what, const Recorded& gang);
  void check_replica(const Json& pod, const std::string& what, const Recorded& gang);
  void check_tree(const Json& group, const Json& gang, Holders holders, Usage& used);
  void check_workload(const Json& owner, const Json& gang, Holders holders, Usage& used);
  Usage usage();
  void add_held_room(Usage& used);
  /// Returns true if the holders can have reserved hosts without which the test fails.
  bool can_hold_back(Holders holders, const Usage& used, const FitTest& fits);
  std::int64_t free_quota(const std::string& queue, Usage& used);
  std::int64_t gpus_per_pod(const Json& owner);
  bool fits(const Json& owner, Usage& used);
  std::vector<Borrower> borrowers(const std::string& queue, std::int64_t most_gpus);
  bool could_reclaim(const Json& owner, Usage used, std::span<const Borrower> borrowers);
  bool is_plain_victim(const Json& gang);
  void check_preemption(const Json& owner, const Json& gang, Holders holders, Usage used);
  void check_reclaim(const Json& owner, Holders holders, Usage& used);

  Network& network_;
  FakeApiServer& server_;
  Workloads& workloads_;
  std::map<std::string, Recorded> recorded_;    // by the name of the Gang
  std::map<std::string, std::string> charged_;  // This has the queue of each released pod.
  ClusterPast past_{network_, workloads_};
  std::optional<StopChecker> stops_;
  std::optional<DeadlineChecker> deadlines_;
  std::optional<RepairChecker> repairs_;
  std::optional<RestartChecker> restarts_;
  std::set<std::string> changed_nodes_;  // They have changed their rack, or were deleted.
  std::map<std::string, Json> queues_;   // The quota of a deleted queue still counts.
  std::map<std::string, Json> groups_;   // Each PodGroup has all subgroups that it has ever had.
  bool checks_quota_ = true, allows_force_ = false;
};

}  // namespace tessera::simulation
