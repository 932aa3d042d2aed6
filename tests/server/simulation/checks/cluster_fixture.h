// SPDX-License-Identifier: Apache-2.0
// The fixture of the directed tests: one rack of four nodes, and a queue "a" with quota for all.
#pragma once

#include <gmock/gmock.h>

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

struct ClusterFixture : testing::Test, Cluster {
  ClusterFixture() {
    add_rack("r", 4);
    add_queue("a", 16);
  }
  void TearDown() override { EXPECT_EQ(checker.violation(), ""); }

  /// Starts a replica, and gives it time to load the cluster.
  Replica& serve(ReplicaOptions options = {}) {
    Replica& replica = start(std::move(options));
    run(5);
    return replica;
  }
  /// Refuses each request whose text "VERB PATH BODY" contains all these parts.
  void refuse(const std::vector<std::string>& parts, int code, const std::string& message = "no") {
    network.intercept = [=](const Request& request) -> std::optional<Answer> {
      const std::string whole = request.verb + " " + request.path + " " + request.body;
      for (const std::string& part : parts) {
        if (whole.find(part) == std::string::npos) return std::nullopt;
      }
      return Answer{code, "", message};
    };
  }
  void allow_all() { network.intercept = nullptr; }
  std::string holder() { return text(server.get("leases", "tessera"), {"spec", "holderIdentity"}); }
};

}  // namespace tessera::simulation
