// SPDX-License-Identifier: Apache-2.0
// IdleChecks: a provider that tests idle nodes with pods of priority -1. The other checkers take
// their room to be free. This class verifies that Tessera evicts them first, and only where it
// must.
#pragma once

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

class IdleChecks {
 public:
  explicit IdleChecks(Cluster& cluster);

  /// Returns a new pod that takes all GPUs of the node.
  Json pod_on(const std::string& node);
  /// Starts such a pod on each node that has had neither a pod nor a slot for some time.
  void test_idle_nodes();
  /// Covers the pods with a disruption budget.
  void add_budget(std::int64_t min_available);

 private:
  void follow(const std::string& resource, const Json& before, const Json& after);
  void check_release(const Json& pod);
  void check_refusal(const Json& pod);
  bool had_slot(const std::string& node);

  Cluster& cluster_;
  FakeApiServer& server_ = cluster_.server;
  std::map<std::string, std::int64_t> started_at_, booked_at_;  // by pod, and by node
  std::map<std::string, std::int64_t> booked_since_;            // by node
  std::int64_t changed_ = 0;  // One of the pods or their budget last changed at this time.
};

}  // namespace tessera::simulation
