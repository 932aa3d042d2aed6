// SPDX-License-Identifier: Apache-2.0
// RepairChecker: verifies guarantee 8. No gang is admitted to a node that an open slot of at least
// its priority could use, and no slot moves to a node that would repair a higher priority.
#pragma once

#include "tests/server/simulation/cluster_past.h"

namespace tessera::simulation {

class RepairChecker {
 public:
  RepairChecker(Network& network, Workloads& workloads, ClusterPast& past);

 private:
  void follow(const std::string& resource, const Json& before, const Json& after);
  void note_victims(const Json& before, const Json& after);
  void check_admission(const Json& admitted, const std::string& node, const Json& damaged);
  void check_move(const Json& repaired, const std::string& node, const Json& damaged);
  /// Reports the violation, unless the damaged gang was served or the node was freed for a
  /// preemptor.
  void await_record(const std::string& gang, std::int64_t since, const std::string& rack,
                    const std::string& violation);
  void check_passed_over(const std::string& node, const Json& damaged,
                         const std::string& violation);
  std::vector<Json> pods_of_open_slots(const Json& gang);
  bool is_too_small(const std::string& rack, const Json& pod);
  std::int64_t unserved_slots(const Json& gang, const std::string& rack, const std::string& taken);
  bool could_use(const Json& damaged, const Json& node, const Json& taker);
  std::set<std::string> required_racks(const Json& damaged, const Json& pod);

  Network& network_;
  FakeApiServer& server_ = network_.server;
  Workloads& workloads_;
  ClusterPast& past_;
  /// This says since when each Gang has had its present number of open slots.
  std::map<std::string, std::int64_t> open_since_;
  /// This says when a victim of a preemption last held each node.
  std::map<std::string, std::int64_t> preempted_at_;
};

}  // namespace tessera::simulation
