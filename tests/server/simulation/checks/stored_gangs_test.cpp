// SPDX-License-Identifier: Apache-2.0
// The Gangs that earlier versions wrote are taken over. The data comes from a real control plane,
// in which four Jobs of two pods use all quota, one Job waits and one is held.
#include <fstream>

#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct StoredGangs : ClusterFixture, testing::WithParamInterface<std::string> {
  StoredGangs() {
    std::ifstream lines(TESSERA_TEST_DATA "/gangs/v1alpha1-" + GetParam() + ".jsonl");
    for (std::string line; std::getline(lines, line);) {
      Json row = Json::parse(line);
      // The model of the Job controller takes any condition for the end of the Job, even Suspended.
      if (row["resource"] == "jobs") row["object"]["status"].erase("conditions");
      server.restore(text(row, {"resource"}), row["object"]);
    }
  }
};

TEST_P(StoredGangs, KeepTheirPodsAndEveryFieldOfTheirAdmissions) {
  const FakeApiServer::Objects gangs = server.all("gangs"), pods = server.all("pods");
  ASSERT_THAT(pods, SizeIs(8));
  serve();
  run(600);
  EXPECT_THAT(Json::diff(pods, server.all("pods")), IsEmpty());
  EXPECT_THAT(server.all("gangs"), SizeIs(6));
  for (const auto& [name, old] : gangs) {
    const Json& gang = server.get("gangs", name);
    EXPECT_EQ(text(gang, {"status", "phase"}), text(old, {"status", "phase"})) << name;
    for (const Json& change :
         Json::diff(field(old, {"status", "admission"}), field(gang, {"status", "admission"})))
      EXPECT_EQ(change["op"], "add") << name << change;
  }
}

TEST_P(StoredGangs, UseQuotaUntilTheyEnd) {
  serve();
  EXPECT_THAT(says("waiting"), StartsWith("Waiting Quota"));
  for (const char* name : {"gate", "bind", "suspend", "elastic"}) workloads.finish_job(name);
  run(10);
  EXPECT_THAT(running("waiting"), SizeIs(2));
  EXPECT_THAT(says("held"), StartsWith("Waiting Inactive"));
}

INSTANTIATE_TEST_SUITE_P(Releases, StoredGangs, testing::Values("0.6", "0.7"));

}  // namespace
}  // namespace tessera::simulation
