// SPDX-License-Identifier: Apache-2.0
// Checker: verifies the seven guarantees from the objects of the API server alone. It shares no
// code with the product.
#pragma once

#include "tests/server/simulation/network.h"
#include "tests/server/simulation/workloads.h"

namespace tessera::simulation {

class Checker {
 public:
  /// From now on it checks guarantees 1, 2 and 4 at each release.
  Checker(Network& network, Workloads& workloads);

  /// From now on it checks guarantee 3. `lag` is how far the leader's knowledge may be behind.
  void check_stops(std::int64_t lag);
  /// From now on it does not check guarantee 2.
  void ignore_quota() { checks_quota_ = false; }
  /// Returns true if the running pod can take its whole node without harm to any workload.
  bool may_grow_in_place(const Json& pod);
  /// Checks guarantees 5 and 6 in a cluster that has come to rest.
  void check_progress();
  void report(int guarantee, const std::string& violation);
  /// Returns the first violation, which begins with "guarantee N", or an empty text.
  const std::string& violation() const { return violation_; }

 private:
  /// GPUs that released pods use.
  struct Usage {
    std::map<std::string, std::int64_t> by_node, by_queue;
  };
  /// What a Gang has held since it last had no admission.
  struct Recorded {
    std::set<std::string> nodes;
    std::string queue;
    std::int64_t slots = 0;
  };
  /// What is known of a workload's past. Each time is the last at which that was true.
  struct Past {
    std::int64_t least = INT64_MAX, priority = 0;
    bool waited_without_class = false;  // It may have been admitted with the priority 0.
    std::int64_t created = INT64_MIN, waited = INT64_MIN, lacked_pods = INT64_MIN,
                 asked_to_stop = INT64_MIN;
    std::set<std::string> queues;
  };

  void follow(const std::string& resource, const Json& before, const Json& after);
  void note_record(const Json& gang);
  void note_workload(const std::string& name);
  void check_release(const Json& pod);
  void check_siblings(const Json& pod, const std::string& what, std::int64_t slots);
  void check_stop(const std::string& name);
  void check_workload(const Json& owner, const Json& gang, bool may_be_passed, Usage& used);
  bool may_use(const Json& pod, const Json& node);
  std::int64_t running(const std::string& name);
  Usage usage();
  std::int64_t free_quota(const std::string& queue, Usage& used);
  bool fits(const Json& owner, Usage& used);

  Network& network_;
  FakeApiServer& server_;
  Workloads& workloads_;
  std::map<std::string, Recorded> recorded_;    // by the name of the Gang
  std::map<std::string, std::string> charged_;  // This has the queue of each released pod.
  std::map<std::string, Past> past_;
  std::set<std::string> changed_nodes_;  // They have changed their rack, or were deleted.
  std::map<std::string, std::int64_t> priorities_;
  std::map<std::string, Json> queues_;  // The quota of a deleted queue still counts.
  std::int64_t lag_ = 0;
  bool checks_quota_ = true;
  std::string violation_;
};

}  // namespace tessera::simulation
