// SPDX-License-Identifier: Apache-2.0
// Delegated queues, and the pods of a Workload that name Tessera.
#include "tests/server/simulation/checks/cluster_fixture.h"
#include "tests/server/simulation/kueue.h"

namespace tessera::simulation {
namespace {

struct Delegation : ClusterFixture {
  Delegation() { kueue.delegate("a"); }

  static JobSpec plain(const std::string& name, std::int64_t pods, const std::string& queue = "a") {
    return {name, pods, Way::kSuspend, queue};
  }
  std::vector<std::string> hosts(const std::string& name) { return hosts_of(kueue.workload(name)); }
  bool holds(const std::string& name) { return is_true(kueue.workload(name), "QuotaReserved"); }
  void remove_topology() {
    server.patch("resourceflavors", "gpu", {{"spec", {{"topologyName", nullptr}}}});
  }
  Json without_level(const JobSpec& job) {
    Json workload = kueue.manifest(job);
    workload["spec"]["podSets"][0].erase("topologyRequest");
    return workload;
  }

  void slice(const std::string& name, std::int64_t pods, const Json& replaces,
             std::int64_t seconds = 5) {
    Json workload = without_level(plain(name, pods));
    workload["spec"]["priority"] = 5;
    Json& annotations = workload["metadata"]["annotations"];
    annotations["kueue.x-k8s.io/elastic-job"] = "true";
    if (!replaces.is_null())
      annotations["kueue.x-k8s.io/workload-slice-replacement-for"] = replaces;
    server.put("workloads", workload);
    if (seconds > 0) run(seconds);
  }

  Kueue kueue{*this};
};

TEST_F(Delegation, AWorkloadIsAdmittedAfterKueuesRefusalAndTheNextOneLearnsWhyItWaits) {
  serve();
  kueue.refusal_delay = 4 * kSecond;
  kueue.submit(plain("first", 3));
  run(1);
  EXPECT_FALSE(holds("first"));
  kueue.submit(plain("second", 2));
  run(10);
  EXPECT_THAT(running("first"), SizeIs(3));
  EXPECT_THAT(events("second"), StartsWith("Quota"));
  EXPECT_THAT(server.all("gangs"), IsEmpty());
  kueue.set_condition("first", "Finished", true);
  run(15);
  EXPECT_THAT(running("second"), SizeIs(2));
}

/// The small Workload needs to borrow nothing, so Kueue's rounds admit it before its preemptor.
TEST_F(Delegation, AVictimThatWouldBeAdmittedAgainAtOnceBacksOff) {
  add_rack("s", 4);
  for (const auto& [queue, gpus] : {std::pair("a", 24), std::pair("b", 8)}) {
    add_queue(queue, gpus, true);
    kueue.delegate(queue);
  }
  kueue.submit(plain("running", 4), 2);
  kueue.admit("running", {"s-0", "s-1", "s-2", "s-3"});
  kueue.submit(plain("other", 4, "b"), 2);
  run(2);
  kueue.submit(plain("large", 4), 2);
  kueue.submit(plain("small", 1), 1);
  serve({"kueue-0.19"});
  run(200);
  const std::int64_t activity = network.activity();
  run(600);
  EXPECT_EQ(network.activity(), activity);
  EXPECT_THAT(network.orders, AllOf(testing::Gt(1), testing::Lt(200)));
  EXPECT_TRUE(holds("large") || holds("other"));
}

TEST_F(Delegation, APreemptorKeepsItsRoomWhileThePodsOfItsVictimTerminate) {
  serve();
  kueue.submit(plain("victim", 2), 1);
  run(5);
  controllers.delay_next_step(*running("victim").begin(), 8 * kSecond);
  kueue.submit(plain("urgent", 4), 2);
  run(2);
  kueue.submit(plain("small", 1), 1);
  run(4);
  EXPECT_FALSE(holds("victim") || holds("small") || holds("urgent"));
  run(20);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Delegation, APreemptorKeepsItsRoomWhileTheWatchOfPodsLags) {
  serve();
  kueue.submit(plain("victim", 2), 1);
  run(5);
  network.pod_lag = 8 * kSecond;
  kueue.submit(plain("urgent", 4), 2);
  run(2);
  kueue.submit(plain("small", 1), 1);
  run(4);
  EXPECT_FALSE(holds("victim") || holds("small") || holds("urgent"));
  run(20);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Delegation, AWorkloadOfAnotherQueueHoldsItsNodesAndIsNeverWritten) {
  add_queue("theirs", 16, true);
  add_queue("a", 16, true);
  kueue.delegate("a");
  kueue.submit(plain("waits", 1, "theirs"));
  kueue.submit(plain("runs", 3, "theirs"));
  run(1);
  kueue.admit("runs", {"r-0", "r-1", "r-2"});
  server.patch("clusterqueues", "theirs", cluster_queue_manifest("theirs", 0, true));
  kueue.submit(plain("ours", 2), 100);
  serve();
  run(20);
  EXPECT_FALSE(holds("ours"));
  EXPECT_THAT(network.log, Not(HasSubstr("/status?")));
  EXPECT_THAT(events("a"), AllOf(HasSubstr("UnsafeDelegation"), HasSubstr("the cohort all"),
                                 HasSubstr("nodes with queues that are not delegated (theirs)")));
}

TEST_F(Delegation, ReclaimablePodsAreNoEvictionAndCauseNoWrite) {
  const Replica& leader = serve();
  kueue.submit(plain("job", 3));
  run(5);
  network.log.clear();
  for (const int count : {1, 3}) {
    Json change;
    change["status"]["reclaimablePods"][0] = {{"name", "main"}, {"count", count}};
    server.patch("workloads", "job", change);
    run(5);
  }
  EXPECT_THAT(network.log, Not(HasSubstr("/status?")));
  EXPECT_THAT(leader.metrics(), Not(HasSubstr("evicted_workloads_total{")));
}

TEST_F(Delegation, AnAdmissionThatDisappearsCountsAsWithdrawnAndIsWrittenAgain) {
  const Replica& leader = serve();
  kueue.submit(plain("job", 3));
  run(5);
  server.patch("workloads", "job", {{"status", {{"admission", nullptr}, {"conditions", nullptr}}}});
  run(10);
  EXPECT_TRUE(holds("job"));
  EXPECT_THAT(leader.metrics(), HasSubstr(R"(reason="Withdrawn"} 1)"));
}

TEST_F(Delegation, AQueueThatIsGivenBackGetsNoFurtherWrites) {
  serve();
  kueue.submit(plain("first", 4));
  kueue.submit(plain("second", 4));
  run(5);
  kueue.delegate("a", nullptr);
  run(1);
  kueue.set_condition("first", "Finished", true);
  run(20);
  EXPECT_FALSE(holds("second"));
  kueue.delegate("a");
  run(5);
  EXPECT_TRUE(holds("second"));
}

TEST_F(Delegation, APreemptorStartsOnlyWhenKueueHasTakenTheAdmissionBack) {
  serve();
  kueue.submit(plain("victim", 3));
  run(5);
  server.observe([&](auto&&...) { EXPECT_EQ(kueue.overbooking(), ""); });
  kueue.submit(plain("urgent", 2), 100);
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(2));
  EXPECT_TRUE(is_true(kueue.workload("victim"), "Preempted"));
  kueue.set_condition("urgent", "Finished", true);
  run(30);
  EXPECT_THAT(running("victim"), SizeIs(3));
  EXPECT_FALSE(is_true(kueue.workload("victim"), "Evicted"));
}

TEST_F(Delegation, AnUnhealthyNodeIsReplacedAtItsRankOrTheWorkloadIsEvicted) {
  serve();
  kueue.submit(plain("job", 3));
  run(5);
  server.erase("nodes", "r-1");
  run(15);
  EXPECT_THAT(hosts("job"), ElementsAre("r-0", "r-3", "r-2"));
  server.erase("nodes", "r-0");
  run(30);
  EXPECT_FALSE(holds("job"));
  EXPECT_THAT(events("job"), HasSubstr("NodeFailures"));
}

TEST_F(Delegation, AnUnhealthyNodeIsStillReplacedAfterAPreemptionIsTakenBack) {
  serve();
  kueue.submit(plain("job", 3));
  run(5);
  refuse({"patch", "/workloads/job/"}, 503);
  kueue.submit(plain("urgent", 2), 5);
  run(5);
  server.erase("nodes", "r-1");
  run(5);
  server.erase("workloads", "urgent");
  run(10);
  allow_all();
  run(30);
  EXPECT_THAT(hosts("job"), ElementsAre("r-0", "r-3", "r-2"));
  EXPECT_THAT(running("job"), SizeIs(3));
}

TEST_F(Delegation, AnUnhealthyNodeIsReplacedWhenTheWriteIsNoLongerDenied) {
  serve();
  kueue.submit(plain("job", 3));
  run(5);
  refuse({"patch", "/workloads/job/"}, 403);
  server.erase("nodes", "r-1");
  run(10);
  const std::int64_t before = network.activity();
  run(100);
  EXPECT_LT(network.activity() - before, 100);
  allow_all();
  run(30);
  EXPECT_THAT(hosts("job"), ElementsAre("r-0", "r-3", "r-2"));
}

TEST_F(Delegation, ALateAdmissionOfADeposedLeaderIsBookedIfItFitsAndElseEvicted) {
  for (const bool fits : {true, false}) {
    Cluster own;
    Kueue model(own);
    own.add_rack("r", 4);
    own.add_queue("a", 16);
    model.delegate("a");
    Replica& old = own.start();
    own.run(5);
    model.submit(plain("late", 2));
    own.network.intercept = [&](const Request& request) -> std::optional<Answer> {
      if (request.path.find("late/status") == std::string::npos) return std::nullopt;
      if (own.network.late_requests.empty())
        own.network.late_requests.emplace_back([&own, request] { own.server.handle(request); });
      return Answer{0, "", "timeout"};
    };
    own.run(5);
    old.terminate();
    model.submit(plain("other", fits ? 0 : 4), 100);
    own.start();
    own.run(10);
    own.network.deliver_late_requests();
    own.run(1);
    EXPECT_TRUE(is_true(model.workload("late"), "QuotaReserved"));
    own.network.intercept = nullptr;
    own.run(30);
    EXPECT_EQ(is_true(model.workload("late"), "QuotaReserved"), fits);
    EXPECT_EQ(model.overbooking(), "");
    EXPECT_THAT(own.running("other"), SizeIs(fits ? 0 : 4));
  }
}

TEST_F(Delegation, AWorkloadThatCannotBeWrittenGivesItsRoomToTheNext) {
  serve();
  refuse({"bad/status"}, 422, "a policy forbids it");
  kueue.submit(plain("bad", 4), 100);
  kueue.submit(plain("good", 4));
  run(15);
  EXPECT_THAT(events("bad"), HasSubstr("Invalid: its Workload cannot be written: a policy"));
  EXPECT_THAT(running("good"), SizeIs(4));
}

TEST_F(Delegation, KueueAloneEnforcesTheStopPolicyAndTheReadyTimeout) {
  controllers.lose_image("r-0");
  serve({.configuration = "waitForPodsReady: {timeout: 10s}\n"});
  kueue.submit(plain("job", 4));
  run(30);
  server.patch("clusterqueues", "a", {{"spec", {{"stopPolicy", "HoldAndDrain"}}}});
  run(30);
  EXPECT_TRUE(holds("job"));
  EXPECT_THAT(network.log, Not(HasSubstr("Evicted")));
}

TEST_F(Delegation, AProvisionedWorkloadKeepsItsQuotaUntilItsNodesHaveJoined) {
  Json check = named("grow");
  check["spec"]["controllerName"] = "kueue.x-k8s.io/provisioning-request";
  server.put("admissionchecks", check);
  Json change;
  change["spec"]["admissionChecksStrategy"]["admissionChecks"][0]["name"] = "grow";
  server.patch("clusterqueues", "a", change);
  serve();
  kueue.submit(plain("job", 2));
  run(5);
  const auto delay = [&] {
    return text(kueue.workload("job"),
                {"status", "admission", "podSetAssignments", "delayedTopologyRequest"});
  };
  EXPECT_EQ(delay(), "Pending");
  Json ready{{"name", "grow"}, {"state", "Ready"}};
  ready["podSetUpdates"][0] = {{"name", "main"}, {"nodeSelector", {{kRackLabel, "new"}}}};
  server.patch("workloads", "job", {{"status", {{"admissionChecks", Json::array({ready})}}}});
  fail_over();
  EXPECT_EQ(delay(), "Pending");
  add_rack("new", 2);
  run(5);
  EXPECT_EQ(delay(), "Ready");
  EXPECT_THAT(nodes("job"), ElementsAre("new-0", "new-1"));
}

TEST_F(Delegation, AFlavorWithoutATopologyGivesOnlyQuota) {
  remove_topology();
  server.patch("clusterqueues", "a", cluster_queue_manifest("a", 40, false));
  serve();
  server.put("workloads", without_level(plain("large", 10)));
  JobSpec own{"own"};
  server.put("pods", pod_manifest(own));
  run(5);
  EXPECT_TRUE(holds("large"));
  EXPECT_THAT(hosts("large"), IsEmpty());
  EXPECT_THAT(says("own"), HasSubstr("admits only Workloads of Kueue"));
}

TEST_F(Delegation, ATopologyIsNotExtendedToTheHost) {
  server.patch("topologies", "racks", {{"spec", {{"levels", {{{"nodeLabel", kRackLabel}}}}}}});
  add_rack("s", 3);
  serve();
  refuse({"job/status"}, 500);  // The model of Kueue can start pods only on hosts.
  kueue.submit(plain("job", 3));
  run(1);
  EXPECT_THAT(network.log, HasSubstr(R"("levels":["nvidia.com/gpu.clique"])"));
  EXPECT_THAT(network.log, Not(HasSubstr("s-0")));
}

TEST_F(Delegation, ASliceIsAdmittedWhenAllItsPodsFitAndThenFinishesTheOldOne) {
  serve();
  slice("small", 2, {});
  const std::vector<std::string> before = hosts("small");
  slice("other", 1, {});
  slice("large", 4, "ml/small");
  EXPECT_FALSE(holds("large"));
  EXPECT_FALSE(is_true(kueue.workload("small"), "Finished"));
  kueue.set_condition("other", "Finished", true);
  run(20);
  ASSERT_THAT(hosts("large"), SizeIs(4));
  EXPECT_EQ(std::vector({hosts("large")[0], hosts("large")[1]}), before);
  EXPECT_TRUE(is_true(kueue.workload("small"), "Finished"));
}

TEST_F(Delegation, EachWaitingSliceLearnsWhyItWaits) {
  serve();
  slice("small", 1, {});
  for (const char* name : {"large", "larger"}) {
    slice(name, 5, "ml/small");
    EXPECT_THAT(events(name), StartsWith("Quota: the gang cannot grow"));
    kueue.set_condition(name, "Finished", true);
  }
}

TEST_F(Delegation, ASliceIsAdmittedIfTheTopologyEndsAboveTheHost) {
  server.patch("topologies", "racks", {{"spec", {{"levels", {{{"nodeLabel", kRackLabel}}}}}}});
  // The model takes every domain for a host, so an open check keeps it from starting pods.
  server.observe([this](const std::string& resource, const Json& before, const Json& after) {
    if (resource != "workloads" || !before.is_null()) return;
    loop.after(0, [this, name = name_of(after)] {
      server.patch("workloads", name,
                   {{"status", {{"admissionChecks", {{{"name", "c"}, {"state", "Pending"}}}}}}});
    });
  });
  serve();
  slice("small", 1, {});
  slice("large", 3, "ml/small");
  EXPECT_THAT(hosts("large"), ElementsAre("r", "r", "r"));
  EXPECT_EQ(number(admission_of(kueue.workload("large")),
                   {"podSetAssignments", "topologyAssignment", "slices", "domainCount"}),
            1);
}

TEST_F(Delegation, ASliceThatArrivesWithTheFirstAdmissionPreempts) {
  serve();
  kueue.submit(plain("low", 3), 1);
  run(5);
  server.observe([this](const std::string&, const Json& before, const Json& after) {
    if (name_of(after) == "small" && admission_of(before).is_null() &&
        !admission_of(after).is_null())
      loop.after(0, [this] { slice("large", 2, "ml/small", 0); });
  });
  slice("small", 1, {}, 40);
  EXPECT_THAT(hosts("large"), SizeIs(2));
  EXPECT_FALSE(holds("low"));
}

TEST_F(Delegation, PodsThatNameTesseraStartOnTheHostsOfTheirWorkload) {
  serve();
  kueue.submit({"gated", 2, Way::kGate});
  kueue.submit({"bound", 2, Way::kBind});
  run(10);
  for (const char* name : {"gated", "bound"}) {
    const std::vector<std::string> assigned = hosts(name);
    EXPECT_THAT(nodes(name), AllOf(SizeIs(2), testing::ElementsAreArray(assigned)));
  }
  EXPECT_THAT(server.all("gangs"), IsEmpty());
}

TEST_F(Delegation, PodsWithoutAHostArePlacedAsAGangThatIsNotChargedAgain) {
  add_queue("theirs", 16);
  checker.ignore_quota();
  kueue.submit(plain("paid", 4, "theirs"));
  serve();
  Json job = job_manifest({"job", 4, Way::kGate, "theirs"});
  job["spec"]["template"]["metadata"]["annotations"]["kueue.x-k8s.io/workload"] = "paid";
  server.put("jobs", job);
  run(5);
  EXPECT_THAT(running("job"), IsEmpty());
  kueue.admit("paid", {"r-0", "r-1", "r-2", "r-3"});
  Json workload = kueue.workload("paid");
  workload["status"]["admission"]["podSetAssignments"][0].erase("topologyAssignment");
  server.put("workloads", workload);
  run(10);
  EXPECT_THAT(running("job"), SizeIs(4));
  EXPECT_EQ(text(gang_status("job"), {"queue"}), "admitted-by-kueue");
  const std::set<std::string> pods = running("job");
  fail_over();
  run(30);
  EXPECT_EQ(running("job"), pods);
  EXPECT_EQ(says("job"), "Admitted : ");
}

}  // namespace
}  // namespace tessera::simulation
