// SPDX-License-Identifier: Apache-2.0
// Checker: verifies the guarantees of the connector from the objects of the API server alone. It
// shares no code with the product.
#pragma once

#include <set>

#include "tests/server/simulation/network.h"

namespace tessera::simulation {

class Checker {
 public:
  /// From now on it checks safety after each write.
  explicit Checker(Network& network);

  /// Checks a cluster that has come to rest: no gang is half released, and each one that fits runs.
  void check_progress();
  void report(const std::string& violation);
  /// Returns the first violation, or an empty text. Those of safety begin with "unsafe".
  const std::string& violation() const { return violation_; }

 private:
  /// GPUs that released pods use.
  struct Usage {
    std::map<std::string, std::int64_t> by_node, by_queue;
  };

  void note_record(const Json& gang);
  void check_release(const Json& pod);
  Usage usage();
  std::string queue_of(const Json& pod);
  std::int64_t free_quota(const std::string& queue, Usage& used);
  bool fits(const Json& job, Usage& used);

  Network& network_;
  FakeApiServer& server_;
  /// By the name of a Gang, the nodes that it has had since it last had no admission.
  std::map<std::string, std::set<std::string>> recorded_;
  std::string violation_;
};

}  // namespace tessera::simulation
