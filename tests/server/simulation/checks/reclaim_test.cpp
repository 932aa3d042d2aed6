// SPDX-License-Identifier: Apache-2.0
// A reclaim serves a repair, and stops nobody in vain.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct Reclaims : ClusterFixture {
  Reclaims() {
    install_deployments();
    for (const int value : {1, 2, 3}) {
      Json priority = named("p" + std::to_string(value));
      priority["value"] = value;
      server.put("priorityclasses", priority);
    }
  }
  void start_job(const JobSpec& job) {
    add_job(job);
    run(10);
  }
  std::size_t running_of(const std::vector<std::string>& owners) {
    std::size_t pods = 0;
    for (const std::string& each : owners) pods += running(each).size();
    return pods;
  }
};

TEST_F(Reclaims, ASliceThatLosesItsRackGetsAnotherFromScatteredBorrowers) {
  for (const char* rack : {"s", "t", "u"}) add_rack(rack, 4);
  add_queue("a", 48, true);
  add_queue("b", 16, true);
  serve({.profile = "hasty"});
  start_job({.name = "train", .pods = 8, .slice = 4});
  std::vector<std::string> borrowers;
  for (int i = 0; i < 8; ++i)
    start_job({.name = borrowers.emplace_back("small" + std::to_string(i)), .queue = "b"});
  for (const std::size_t i : {0U, 4U, 1U, 5U}) {  // The youngest are now in both racks.
    workloads.finish_job(std::exchange(borrowers[i], borrowers[i] + "new"));
    start_job({.name = borrowers[i], .queue = "b"});
  }
  const std::string survivor = pod("train", 0), lost = node(pod("train", 4)).substr(0, 2);
  for (int i = 0; i < 4; ++i) controllers.drain(lost + std::to_string(i));
  run(35);
  EXPECT_THAT(running("train"), AllOf(SizeIs(8), Contains(survivor)));
  EXPECT_EQ(running_of(borrowers), 4U);
}

TEST_F(Reclaims, ASuspendedJobGetsItsQuotaBackIfOnlyItsPodsTolerateTheNodes) {
  taint_gpu_nodes();
  add_queue("a", 16, true);
  add_queue("b", 0, true);
  serve();
  start_job({.name = "borrower", .pods = 2, .queue = "b"});
  ASSERT_THAT(running("borrower"), SizeIs(2));
  start_job({"owner", 4, Way::kSuspend});
  EXPECT_THAT(running("owner"), SizeIs(4));
}

TEST_F(Reclaims, ASuspendedJobGetsItsQuotaBackIfTheTaintIsNotNamedAfterAResource) {
  const Json taint{{"key", "example.com/pool"}, {"effect", "NoSchedule"}};
  for (const auto& [name, node] : FakeApiServer::Objects(server.all("nodes")))
    server.patch("nodes", name, {{"spec", {{"taints", Json::array({taint})}}}});
  workloads.inject("", [](Json& pod) {
    pod["spec"]["tolerations"].push_back({{"key", "example.com/pool"}, {"operator", "Exists"}});
  });
  add_queue("a", 16, true);
  add_queue("b", 0, true);
  serve();
  start_job({.name = "borrower", .pods = 2, .queue = "b"});
  ASSERT_THAT(running("borrower"), SizeIs(2));
  start_job({"owner", 4, Way::kSuspend});
  EXPECT_THAT(running("owner"), SizeIs(4));
}

TEST_F(Reclaims, TheGangSaysThatRacksAreLackingWhicheverFlavorComesFirst) {
  add_rack("s", 4);
  add_queue("a", 16, true);
  add_queue("b", 16, true);
  add_cpu_flavor();
  serve();
  for (const char* name : {"one", "two", "three"})
    start_job({.name = name, .pods = 2, .queue = "b"});
  workloads.finish_job("two");
  start_job({.name = "wide", .pods = 4, .queue = "b", .slice = 2});
  start_job({"owner", 3});
  EXPECT_THAT(says("owner"), testing::EndsWith("would not free enough whole racks"));
}

TEST_F(Reclaims, AVictimWithdrawsABorrowerThatHasOnlyWaitedForItsRoom) {
  add_rack("s", 3);
  for (const char* queue : {"a", "b"}) add_queue(queue, 16, true);
  serve({.profile = "hasty"});
  start_job({"victim", 3, Way::kSuspend, "a", kGpusPerNode, "p1"});
  start_job({"first", 2, Way::kSuspend, "b", kGpusPerNode, "p2"});
  start_job({"second", 2, Way::kSuspend, "b", kGpusPerNode, "p3"});
  start_job({"borrower", 3, Way::kSuspend, "b", kGpusPerNode, "p3"});
  const auto first = running("first"), second = running("second");
  for (const std::string& each : running("victim")) controllers.delay_next_step(each, 10 * kSecond);
  add_job({"urgent", 1, Way::kSuspend, "a", kGpusPerNode, "p2"});
  run(3);
  add_rack("t", 1);
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(1));
  EXPECT_THAT(running("victim"), SizeIs(3));
  EXPECT_EQ(running("first"), first);
  EXPECT_EQ(running("second"), second);
}

TEST_F(Reclaims, NoOtherVictimIsStoppedWhileABudgetRefusesOne) {
  serve();
  add_deployment({"web", 1});
  workloads.add_budget("web", 1);
  start_job({"gated", 2});
  start_job({"suspended", 1, Way::kSuspend});
  const auto gated = running("gated"), suspended = running("suspended");
  network.intercept = [](const Request& request) -> std::optional<Answer> {
    const bool evicts_web =
        request.path.ends_with("/eviction") && request.path.find("/web-") != std::string::npos;
    if (!evicts_web) return std::nullopt;
    return Answer{429, "", "the eviction would violate the pod's disruption budget", 0, true};
  };
  add_job(urgent(4));
  run(300);
  EXPECT_EQ(running("gated"), gated);
  EXPECT_EQ(running("suspended"), suspended);
  allow_all();
  run(1200);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Reclaims, NobodyIsStoppedForADecisionOnOutdatedPods) {
  add_daemon_pods();
  serve();
  start_job({"low", 3});
  const auto low = running("low");
  network.page_time = 10 * kSecond;
  network.intercept = [](const Request& request) -> std::optional<Answer> {
    if (request.verb != "watch" || request.resource != "pods") return std::nullopt;
    return Answer{410, "", "too old resource version"};
  };
  run(40);
  // The leader learns of this pod only from the last page of its list.
  Json blocker = pod_manifest({.name = "z-blocker", .way = Way::kSuspend, .queue = ""});
  blocker["spec"]["nodeName"] = "r-3";
  server.put("pods", blocker);
  allow_all();
  add_job(urgent(4, Way::kSuspend));
  run(300);
  EXPECT_EQ(running("low"), low);
  server.erase("pods", "z-blocker");
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Reclaims, APodOnADeletedNodeDoesNotMakeItsQueueBorrow) {
  add_queue("a", 8, true);
  add_queue("b", 100, true);
  controllers.set_orphan_delay(60 * kSecond);
  add_job({"train", 2});
  serve();
  add_job({"other", 3, Way::kGate, "b"});
  run(10);
  const std::string survivor = pod("train", 1);
  server.erase("nodes", node(pod("train", 0)));
  run(30);
  EXPECT_THAT(running("train"), Contains(survivor));
  EXPECT_THAT(events("train"), Not(HasSubstr("Preempted")));
}

}  // namespace
}  // namespace tessera::simulation
