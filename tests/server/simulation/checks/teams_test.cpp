// SPDX-License-Identifier: Apache-2.0
// Teams run large and small jobs in one queue, so the rules ask which of their gangs borrows.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct Teams : ClusterFixture {
  /// The queues "a" and "b" share a cohort, and own so many nodes.
  void own(std::int64_t a, std::int64_t b) {
    add_queue("a", a * kGpusPerNode, true);
    add_queue("b", b * kGpusPerNode, true);
  }
  void start_job(const JobSpec& job, const Json& patch = Json::object()) {
    Json manifest = job_manifest(job);
    manifest.merge_patch(patch);
    server.put("jobs", manifest);
    run(10);
  }
  /// Returns the patch for a Job whose pods select that host.
  static Json on(const std::string& host) {
    Json patch;
    patch["spec"]["template"]["spec"]["nodeSelector"]["kubernetes.io/hostname"] = host;
    return patch;
  }
  void hold(const std::string& queue) {
    server.patch("clusterqueues", queue, {{"spec", {{"stopPolicy", "Hold"}}}});
    run(5);
  }
  void break_a_node_of(const std::string& job) {
    controllers.drain(node(pod(job, 0)));
    run(60);
  }

  ReplicaOptions protecting{.profile = "patient", .protected_gpus = 12};
};

TEST_F(Teams, AReclaimTakesTheSmallJobThatBorrowsAndNotTheLargeOne) {
  add_rack("r", 6);
  own(5, 1);
  serve();
  start_job({"large", 5},
            {{"metadata", {{"annotations", {{"tessera.dev/checkpoint-interval", "1s"}}}}}});
  start_job({"small", 1});
  const std::set<std::string> pods = running("large");
  start_job({"owner", 1, Way::kGate, "b"});
  run(30);
  EXPECT_THAT(running("owner"), SizeIs(1));
  EXPECT_THAT(running("large"), AllOf(SizeIs(5), pods));
}

TEST_F(Teams, AnAdmissionWithoutPodsIsReclaimedBeforeALowerPriorityThatRuns) {
  own(2, 2);
  add_stateful_set({"service", 2});
  serve();
  run(10);
  const std::set<std::string> pods = running("service");
  workloads.limit_pods("urgent", 0);
  add_job(urgent(2, Way::kSuspend));
  run(3);
  ASSERT_THAT(says("urgent"), StartsWith("Admitted"));
  start_job({"owner", 2, Way::kGate, "b"});
  EXPECT_THAT(running("owner"), SizeIs(2));
  EXPECT_THAT(events("service"), Not(HasSubstr("Preempted")));
}

TEST_F(Teams, ALargeJobThatBorrowsAloneIsReclaimed) {
  add_rack("r", 6);
  own(5, 1);
  serve();
  start_job({"large", 6});
  start_job({"owner", 1, Way::kGate, "b"});
  run(30);
  EXPECT_THAT(running("owner"), SizeIs(1));
}

TEST_F(Teams, AReclaimTakesABorrowerOfItsOwnSize) {
  server.erase("nodes", "r-3");
  add_rack("s", 3);
  own(2, 4);
  serve();
  for (const char* name : {"wide0", "wide1"}) start_job({name, 2, Way::kGate, "b"});
  for (const char* name : {"small0", "small1"}) start_job({name, 1, Way::kGate, "b"});
  start_job({"owner", 2});
  run(30);
  EXPECT_THAT(running("owner"), SizeIs(2));
}

struct PatientTeam : Teams {
  /// Queue "b" has borrowed the rack for a long time, and "owner" waits for three nodes of it.
  void wait_for_reclaim(std::int64_t owned) {
    own(owned, 4 - owned);
    serve({"patient"});
    for (int i = 0; i < 4; ++i) start_job({"small" + std::to_string(i), 1, Way::kGate, "b"});
    run(600);
    add_job({"owner", 3});
    run(3);
    ASSERT_THAT(says("owner"), StartsWith("Waiting Patience"));
    workloads.finish_job("small0");
    add_job({.name = "later", .limit_seconds = 20});
    run(10);
  }
};

TEST_F(PatientTeam, KeepsTheQuotaOfItsReclaimFromItsLaterJobs) {
  wait_for_reclaim(3);
  EXPECT_THAT(says("later"), StartsWith("Waiting QuotaKept"));
  run(80);
  EXPECT_THAT(running("owner"), SizeIs(3));
}

TEST_F(Teams, ANewLeaderKeepsThatQuotaFromASmallJobThatIsDueSooner) {
  own(3, 1);
  const ReplicaOptions options{"general"};
  serve(options);
  for (int i = 0; i < 4; ++i) start_job({"small" + std::to_string(i), 1, Way::kGate, "b"});
  run(600);
  start_job({.name = "owner", .pods = 3, .limit_seconds = 200'000});
  start_job({.name = "later", .limit_seconds = 5000});
  workloads.finish_job("small0");
  run(10);
  fail_over(options);
  run(1000);
  EXPECT_THAT(running("owner"), SizeIs(3));
}

// The evicted Job is first in the order of its queue, but has waited less than the owner.
TEST_F(Teams, AJobThatIsKeptFromTheQuotaReservesNoNodeOfTheOwner) {
  own(1, 3);
  serve({"patient"});
  start_job({.name = "evicted", .gpus = 2});
  hold("a");
  start_job({"owner", 1, Way::kSuspend});
  server.patch("clusterqueues", "a", {{"spec", {{"stopPolicy", "HoldAndDrain"}}}});
  run(60);
  start_job({"large", 3, Way::kGate, "b"});
  start_job({"small", 1, Way::kGate, "b"});
  run(300);
  server.patch("clusterqueues", "a", {{"spec", {{"stopPolicy", "None"}}}});
  run(100);
  EXPECT_THAT(running("owner"), SizeIs(1)) << says("owner");
}

TEST_F(Teams, AReclaimIsNotUndoneForWhatASmallJobBorrowsWhileItsVictimsEnd) {
  add_rack("r", 6);
  own(5, 1);
  server.patch("clusterqueues", "a",
               {{"spec", {{"preemption", {{"withinClusterQueue", "Never"}}}}}});
  serve({"patient"});
  for (const char* name : {"one", "two", "three"}) start_job({name, 1, Way::kGate, "b"});
  run(600);
  controllers.delay_next_step(pod("two", 0), 80 * kSecond);
  controllers.delay_next_step(pod("three", 0), 75 * kSecond);
  start_job({"large", 5});
  start_job({"four", 1, Way::kGate, "b"});
  run(45);
  ASSERT_THAT(says("large"), StartsWith("Waiting Preempting"));
  start_job({.name = "small", .priority_class = "high"});
  workloads.finish_job("one");
  run(200);
  EXPECT_THAT(running("large"), SizeIs(5));
  EXPECT_THAT(events("small"), HasSubstr("Preempted"));
}

TEST_F(Teams, AnOwnerReclaimsAgainIfAPromisedNodeFailsWhileItsVictimsEnd) {
  add_rack("r", 8);
  own(5, 3);
  serve();
  for (const char* name : {"one", "two", "three", "four", "five", "six", "seven", "spare"})
    start_job({name, 1, Way::kGate, "b"});
  for (const char* name : {"four", "five", "six", "seven", "spare"})
    controllers.delay_next_step(pod(name, 0), 15 * kSecond);
  const std::string promised = node(pod("spare", 0));
  server.put("jobs", job_manifest({"large", 5}));
  server.put("jobs", job_manifest({"small", 1}));
  run(5);
  ASSERT_THAT(says("large"), StartsWith("Waiting Preempting"));
  workloads.finish_job("one");
  run(5);
  EXPECT_THAT(says("small"), StartsWith("Waiting QuotaKept"));
  controllers.drain(promised);
  run(200);
  EXPECT_THAT(running("large"), SizeIs(5));
}

TEST_F(Teams, AReclaimWaitsUntilTheAdmissionThatBorrowsIsWrittenOrRefused) {
  add_rack("r", 3);
  own(2, 1);
  serve();
  for (const int code : {429, 403}) {
    const std::string number = std::to_string(code);
    start_job({"old" + number, 1, Way::kGate, "b"}, on("r-0"));
    refuse({"/gangs", "job-late" + number, "podSetAssignments"}, code);
    server.put("jobs", job_manifest({"late" + number, 1, Way::kGate, "b"}));
    run(1);
    start_job({"owner" + number, 1}, on("r-0"));
    EXPECT_THAT(running("old" + number), SizeIs(code == 429 ? 1 : 0));
    network.intercept = nullptr;
    run(90);
    EXPECT_THAT(running("owner" + number), SizeIs(1));
    for (const char* name : {"owner", "old", "late"}) workloads.finish_job(name + number);
    run(60);
  }
}

TEST_F(Teams, AnOwnerThatWouldBorrowCpusIsToldSo) {
  own(4, 0);
  for (const auto& [queue, cpus] : {std::pair("a", "1"), {"b", "100"}}) {
    Json manifest = server.get("clusterqueues", queue);
    Json& group = manifest["spec"]["resourceGroups"][0];
    group["coveredResources"].push_back("cpu");
    group["flavors"][0]["resources"].push_back({{"name", "cpu"}, {"nominalQuota", cpus}});
    server.patch("clusterqueues", queue, {{"spec", manifest["spec"]}});
  }
  serve();
  start_job({"borrower", 4, Way::kGate, "b"});
  Json job = job_manifest({"owner", 4});
  job["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = "1";
  server.put("jobs", job);
  run(10);
  EXPECT_THAT(says("owner"), HasSubstr("because it would borrow cpu"));
}

TEST_F(PatientTeam, GivesThatQuotaUpWhenTheOwnerLeaves) {
  wait_for_reclaim(3);
  server.erase("jobs", "owner");
  run(5);
  EXPECT_THAT(events("later"), HasSubstr("Admitted"));
}

TEST_F(PatientTeam, LetsALaterJobReclaimOnceTheOwnerHasLeft) {
  wait_for_reclaim(3);
  start_job({"refill", 1, Way::kGate, "b"});
  ASSERT_THAT(says("later"), StartsWith("Waiting QuotaKept"));
  server.erase("jobs", "owner");
  run(70);
  EXPECT_THAT(events("later"), HasSubstr("Admitted"));
}

TEST_F(PatientTeam, LetsLaterJobsUseTheRestOfItsQuota) {
  wait_for_reclaim(4);
  EXPECT_THAT(events("later"), HasSubstr("Admitted"));
}

TEST_F(Teams, ABorrowerDisplacesAGangWhoseQueueBorrowsToo) {
  add_rack("s", 1);
  own(3, 0);
  add_queue("c", 2 * kGpusPerNode, true);
  serve(protecting);
  start_job({"train", 3});
  start_job({"side", 1, Way::kGate, "a", kGpusPerNode, "high"}, on("s-0"));
  start_job({"other", 1, Way::kGate, "b"});
  break_a_node_of("train");
  EXPECT_THAT(running("train"), SizeIs(3));
  EXPECT_THAT(running("side"), SizeIs(1));
}

TEST_F(Teams, ARepairDisplacesAJobOfItsOwnTeamInOrderToStopBorrowing) {
  add_rack("s", 1);
  own(3, 2);
  serve(protecting);
  start_job({"train", 3});
  start_job({"side", 1}, on("s-0"));
  start_job({"other", 1, Way::kGate, "b"});
  const std::string survivor = pod("train", 1);
  break_a_node_of("train");
  EXPECT_THAT(running("train"), AllOf(SizeIs(3), Contains(survivor)));
  EXPECT_THAT(events("side"), HasSubstr("which has lost a node"));
}

TEST_F(Teams, AWaitingBorrowerSaysWhyItSparesAnOwner) {
  own(2, 2);
  serve(protecting);
  start_job({"train", 3});
  start_job({"other", 1, Way::kGate, "b"});
  break_a_node_of("train");
  EXPECT_THAT(running("other"), SizeIs(1));
  EXPECT_THAT(says("train"), HasSubstr("could reclaim"));
}

TEST_F(Teams, ARecoveringJobTakesARackThatNeedsPreemptionAndDisplacement) {
  add_rack("s", 4);
  add_queue("a", 32);
  serve(protecting);
  start_job(urgent(4));
  start_job({"lower", 3});
  start_job({"equal", 1, Way::kGate, "a", kGpusPerNode, "high"});
  break_a_node_of("urgent");
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Teams, AJobOfAHeldQueueIsRepairedByItsPolicy) {
  serve();
  start_job(urgent(3));
  start_job({"low", 1});
  const std::string survivor = pod("urgent", 1);
  hold("a");
  break_a_node_of("urgent");
  EXPECT_THAT(running("urgent"), AllOf(SizeIs(3), Contains(survivor)));
}

TEST_F(Teams, TheBorrowersOfAHeldQueueAreReclaimedExceptByKueuesRules) {
  own(4, 0);
  serve({"kueue-0.19"});
  start_job({"borrower", 4, Way::kGate, "b"});
  hold("b");
  start_job({"owner", 4});
  run(30);
  EXPECT_THAT(running("borrower"), SizeIs(4));
  fail_over();
  run(40);
  EXPECT_THAT(running("owner"), SizeIs(4));
}

TEST_F(Teams, TheDeadPodOfAServiceFreesItsQuota) {
  install_deployments();
  add_queue("a", 2 * kGpusPerNode);
  serve();
  add_deployment({"web", 2});
  run(20);
  const std::string dead = *running("web").begin();
  controllers.fail_node(node(dead));
  run(500);
  ASSERT_TRUE(is_terminating(server.get("pods", dead)));
  EXPECT_THAT(running("web"), SizeIs(2));
  EXPECT_THAT(says(dead), StartsWith("Waiting Terminating"));
  const std::set<std::string> pods = running("web");
  fail_over();
  run(60);
  EXPECT_EQ(running("web"), pods);
  EXPECT_THAT(says(dead), StartsWith("Waiting Terminating"));
}

TEST_F(Teams, AGangWithoutAReadyPodShowsInTheMetricsUntilItWorks) {
  const Replica& leader = serve();
  workloads.limit_pods("train", 1);
  start_job({"train", 2});
  const auto series = HasSubstr(R"(idle_gang_since_timestamp_seconds{queue="a"})");
  EXPECT_THAT(leader.metrics(), series);
  workloads.limit_pods("train", 2);
  run(20);
  EXPECT_THAT(leader.metrics(), Not(series));
}

}  // namespace
}  // namespace tessera::simulation
