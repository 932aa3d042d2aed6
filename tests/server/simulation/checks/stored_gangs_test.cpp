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

INSTANTIATE_TEST_SUITE_P(Releases, StoredGangs, testing::Values("0.6", "0.7", "0.8", "0.9"));

/// The same leader wrote this ledger. The only job of the LocalQueue `past` had ended by then.
struct StoredLedger : StoredGangs {};

TEST_P(StoredLedger, KeepsThePastUseOfEveryAccount) {
  const Json stored =
      Json::parse(std::ifstream(TESSERA_TEST_DATA "/usage/configmap-" + GetParam() + ".json"));
  const auto entries = [](const Json& config_map) {
    return Json::parse(text(config_map, {"data", "ledger"}))["entries"];
  };
  server.restore("configmaps", stored);
  ReplicaOptions options;
  options.configuration = "admissionFairSharing: {usageHalfLifeTime: 720h}\n";
  serve(options);
  workloads.finish_job("gate");
  run(70);
  const Json before = entries(stored), after = entries(server.get("configmaps", "tessera-usage"));
  EXPECT_NE(after, before) << "the new leader has written the ledger";
  for (const Json& old : before) {
    const auto is_same = [&](const Json& each) { return each["account"] == old["account"]; };
    const auto now = std::find_if(after.begin(), after.end(), is_same);
    ASSERT_NE(now, after.end()) << old;
    EXPECT_EQ(now->at("since"), old["since"]);
    EXPECT_GE(now->at("gpuSeconds"), old["gpuSeconds"]);
  }
  EXPECT_EQ(before.back()["account"]["name"], "ml/past");
  EXPECT_THAT(after, Contains(before.back()));
}

INSTANTIATE_TEST_SUITE_P(Releases, StoredLedger, testing::Values("0.8", "0.9"));

}  // namespace
}  // namespace tessera::simulation
