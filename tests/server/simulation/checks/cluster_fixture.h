// SPDX-License-Identifier: Apache-2.0
// The fixture of the directed tests: one rack of four nodes, and a queue "a" with quota for all.
#pragma once

#include <gmock/gmock.h>

#include <fstream>

#include "tests/server/simulation/cluster.h"

namespace tessera::simulation {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

struct ClusterFixture : testing::Test, Cluster {
  ClusterFixture() {
    add_rack("r", 4);
    add_queue("a", 16);
    Json high = named("high");
    high["value"] = 1000;
    server.put("priorityclasses", high);
  }
  void TearDown() override {
    EXPECT_EQ(checker.violation(), "");
    if (const char* path = std::getenv("TESSERA_HISTORY_LOG")) std::ofstream(path) << network.log;
  }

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
  /// Stops the replica that was started last, and starts another.
  void fail_over(ReplicaOptions options = {}) {
    replicas.back().terminate();
    serve(std::move(options));
  }
  static JobSpec urgent(std::int64_t pods, Way way = Way::kGate) {
    return {"urgent", pods, way, "a", kGpusPerNode, "high"};
  }
  std::string node(const std::string& pod) { return node_of(server.get("pods", pod)); }
  /// Returns the running pod of that index, or an empty text.
  std::string pod(const std::string& owner, std::int64_t index) {
    for (const std::string& name : running(owner)) {
      if (index_of(server.get("pods", name)) == index) return name;
    }
    return {};
  }
  std::multiset<std::string> nodes(const std::string& owner) {
    std::multiset<std::string> all;
    for (const std::string& name : running(owner)) all.insert(node(name));
    return all;
  }
  /// Returns "PHASE REASON: MESSAGE".
  std::string says(const std::string& owner) {
    const Json status = gang_status(owner);
    return text(status, {"phase"}) + " " + text(status, {"reason"}) + ": " +
           text(status, {"message"});
  }
  void set_active(const std::string& owner, bool active) {
    for (const auto& [name, gang] : server.all("gangs")) {
      if (owner_of(gang) == owner) server.patch("gangs", name, {{"spec", {{"active", active}}}});
    }
  }
  void allow_all() { network.intercept = nullptr; }
  std::string holder() { return text(server.get("leases", "tessera"), {"spec", "holderIdentity"}); }
};

}  // namespace tessera::simulation
