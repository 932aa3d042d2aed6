// SPDX-License-Identifier: Apache-2.0
// Single slots move, follow their pods and are freed, and quota follows pods.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using Slots = ClusterFixture;

TEST_F(Slots, AFailedGpuMovesOnePod) {
  add_job({"train", 3});
  serve();
  const std::string first = pod("train", 0), last = pod("train", 2);
  controllers.set_gpus("r-1", 3);
  run(5);
  EXPECT_EQ(node(pod("train", 1)), "r-3");
  EXPECT_THAT(running("train"), AllOf(Contains(first), Contains(last)));
  EXPECT_EQ(gang_status("train")["ready"], "3/3");
}

TEST_F(Slots, APodThatLosesItsSlotLosesItsNomination) {
  add_job({.name = "sweep", .pods = 4, .minimum = 1, .more_completions = 50});
  serve();
  const std::string first = pod("sweep", 0), own = node(first);
  controllers.delay_next_step(first, 20 * kSecond);
  server.delete_pod(first);
  run(5);
  const auto nominated = [this] {
    std::string nodes;
    for (const auto& [name, each] : server.all("pods"))
      nodes += text(each, {"status", "nominatedNodeName"});
    return nodes;
  };
  ASSERT_EQ(nominated(), own);
  server.patch("nodes", own, {{"spec", {{"unschedulable", true}}}});
  run(5);
  EXPECT_EQ(nominated(), "");
}

struct ChangedPods : Slots, testing::WithParamInterface<bool> {};

TEST_P(ChangedPods, AreNoNodeFailureWhetherOrNotTheNodesHaveAToleratedTaint) {
  if (GetParam()) taint_gpu_nodes();
  workloads.inject("picky", [](Json& pod) { pod["spec"]["nodeSelector"]["disk"] = "fast"; });
  Json job = job_manifest({"picky", 2, Way::kSuspend});
  job["spec"]["template"]["spec"]["tolerations"][0] = {{"key", kGpu}, {"operator", "Exists"}};
  server.put("jobs", job);
  serve();
  run(5);
  EXPECT_THAT(events("picky"),
              AllOf(HasSubstr("its pods cannot use its nodes"), Not(HasSubstr("is lost"))));
}
INSTANTIATE_TEST_SUITE_P(Slots, ChangedPods, testing::Bool());

TEST_F(Slots, APodThatNamesTheCordonRunsAndRestartsOnACordonedNode) {
  for (const char* name : {"r-0", "r-1", "r-2", "r-3"})
    server.patch("nodes", name, {{"spec", {{"unschedulable", true}}}});
  workloads.inject("burn-in", tolerate_cordon);
  add_job({"burn-in", 2});
  add_job({"other", 1});
  serve();
  const auto first = nodes("burn-in");
  workloads.crash("burn-in");
  run(10);
  EXPECT_THAT(nodes("burn-in"), AllOf(SizeIs(2), first));
  EXPECT_THAT(says("other"), StartsWith("Waiting"));
}

TEST_F(Slots, APodLeavesANodeThatHasChangedItsRack) {
  add_stateful_set({"db", 2});
  serve();
  fail_over();
  server.patch("nodes", "r-0", {{"metadata", {{"labels", {{kRackLabel, "other"}}}}}});
  server.delete_pod("db-0");
  run(30);
  EXPECT_THAT(nodes("db"), ElementsAre("r-1", "r-2"));
}

TEST_F(Slots, ASliceWithAFinishedRankStaysInItsRack) {
  add_rack("s", 4);
  add_queue("a", 32);
  Json job = job_manifest({"train", 6});
  job["spec"]["template"]["metadata"]["annotations"] = {
      {"kueue.x-k8s.io/podset-slice-required-topology", kRackLabel},
      {"kueue.x-k8s.io/podset-slice-size", "3"}};
  server.put("jobs", job);
  serve();
  workloads.finish_pod(pod("train", 1));
  workloads.finish_pod(pod("train", 4));
  run(5);
  server.erase("nodes", "s-1");
  server.erase("nodes", node(pod("train", 3)));
  run(30);
  EXPECT_THAT(nodes("train"), ElementsAre("r-0", "r-2", "s-2", "s-3"));
  EXPECT_EQ(field(gang_status("train"), {"admission", "podSetAssignments", "slots", "ranks"}),
            "0,2-3,5");
}

TEST_F(Slots, AFinishedRankGivesBackItsNodeAndStaysFinished) {
  add_job({"train", 4});
  serve();
  workloads.finish_pod(pod("train", 1));
  run(2);
  fail_over();
  add_job({"next", 1});
  run(5);
  EXPECT_THAT(nodes("next"), ElementsAre("r-1"));
  EXPECT_EQ(gang_status("train")["ready"], "3/3");
}

TEST_F(Slots, AnElasticJobShrinksByAnyRankAndGrowsBack) {
  add_job({.name = "train", .pods = 4, .minimum = 2});
  serve();
  const std::string lost = node(pod("train", 0)), kept = pod("train", 3);
  controllers.fail_node(lost);
  run(700);
  EXPECT_THAT(running("train"), AllOf(SizeIs(3), Contains(kept)));
  controllers.repair_node(lost);
  run(30);
  EXPECT_EQ(node(pod("train", 0)), lost);
}

TEST_F(Slots, ARollWaitsForQuotaWithOnePodDown) {
  add_queue("a", 6);
  add_stateful_set({"db", 3, Way::kBind, "a", 1});
  serve();
  workloads.roll("db", 4);
  run(60);
  fail_over();
  run(700);
  EXPECT_THAT(running("db"), ElementsAre("db-0", "db-2"));
  EXPECT_THAT(says("db"), StartsWith("Admitted Quota: pod db-1 waits"));
  add_queue("a", 12);
  run(60);
  EXPECT_EQ(number(gang_status("db"), {"admission", "podSetAssignments", "resourceUsage", kGpu}),
            12);
  EXPECT_THAT(running("db"), SizeIs(3));
}

TEST_F(Slots, EditedAnnotationsDoNotFreeTheQuotaOfOrphans) {
  add_queue("a", 8);
  add_queue("b", 8);
  add_job({"first", 2});
  serve().terminate();
  for (const std::string& name : running("first"))
    server.patch("pods", name,
                 {{"metadata", {{"annotations", {{"tessera.dev/cluster-queue", "b"}}}}}});
  workloads.orphan("first");
  add_job({"second", 2});
  serve();
  run(30);
  fail_over();
  EXPECT_THAT(says("second"), StartsWith("Waiting Quota"));
  EXPECT_THAT(server.all("gangs"), SizeIs(3));
  workloads.finish_job("first");
  run(5);
  EXPECT_THAT(running("second"), SizeIs(2));
}

TEST_F(Slots, TheTerminatingPodsOfADeletedJobUseQuotaUntilTheyAreAbandoned) {
  add_queue("a", 4);
  add_job({"first", 1});
  serve();
  add_job({"second", 1});
  controllers.fail_node("r-0");
  server.erase("jobs", "first");
  run(8);
  EXPECT_THAT(running("second"), IsEmpty());
  run(8);
  EXPECT_THAT(running("second"), SizeIs(1));
}

TEST_F(Slots, APodThatIsResizedInPlaceIsChargedItsNewSize) {
  add_queue("a", 4);
  server.put("pods", pod_manifest({.name = "first", .gpus = 1}));
  serve().terminate();
  server.patch(
      "pods", "first",
      {{"spec",
        {{"containers", pod_manifest({.name = "first", .gpus = 3})["spec"]["containers"]}}}});
  server.put("pods", pod_manifest({.name = "large", .gpus = 2}));
  server.put("pods", pod_manifest({.name = "small", .gpus = 1}));
  serve();
  EXPECT_THAT(running("large"), IsEmpty());
  EXPECT_THAT(running("small"), SizeIs(1));
}

TEST_F(Slots, AJobThatIsResumedWhileNoServerRunsIsSuspendedAgain) {
  add_job({"train", 5, Way::kSuspend});
  serve().terminate();
  workloads.patch("train", {{"spec", {{"suspend", false}}}});
  serve();
  EXPECT_EQ(field(server.get("jobs", "train"), {"spec", "suspend"}), true);
}

TEST_F(Slots, AJobThatIsResumedAtTheMomentOfItsAdmissionStartsWithTheGate) {
  Replica& leader = serve();
  for (const bool resumes_first : {false, true}) {
    const std::string name = resumes_first ? "early" : "late";
    add_queue("a", 4);
    run(5);
    add_job({name, 2, Way::kSuspend});
    run(5);
    leader.process().pause(kSecond, false);
    if (!resumes_first) add_queue("a", 8);
    workloads.patch(name, {{"spec", {{"suspend", false}}}});
    if (resumes_first) add_queue("a", 8);
    run(30);
    EXPECT_EQ(says(name), "Admitted : ") << name;
    EXPECT_THAT(running(name), SizeIs(2)) << name;
    workloads.finish_job(name);
    run(5);
  }
}

TEST_F(Slots, PassToALowerRankIfRanksTakeTurns) {
  add_job({.name = "train", .pods = 3, .more_completions = 2});
  serve();
  server.erase("pods", *running("train").begin());
  workloads.resize("train", 2);
  run(10);
  // The controller creates the lowest missing rank, whose slot has been freed.
  server.erase("pods", *running("train").begin());
  run(30);
  EXPECT_THAT(running("train"), testing::ElementsAre(StartsWith("train-0"), StartsWith("train-2")));
}

TEST_F(Slots, QuotaStaysOnWithoutQueuesAlsoAfterAFailover) {
  add_queue("a", 4);
  add_job({"train", 2});
  serve();
  server.erase("localqueues", "a");
  server.erase("clusterqueues", "a");
  run(5);
  fail_over();
  EXPECT_THAT(says("train"), StartsWith("Waiting QueueMissing"));
}

TEST_F(Slots, AGangOutlivesItsPriorityClass) {
  add_job(urgent(4));
  serve();
  const auto pods = running("urgent");
  server.erase("priorityclasses", "high");
  Json middle = named("middle");
  middle["value"] = 10;
  server.put("priorityclasses", middle);
  add_job({.name = "rival", .priority_class = "middle"});
  fail_over();
  fail_over();
  EXPECT_EQ(running("urgent"), pods);
  replicas.back().terminate();
  run(1);
  while (!server.all("gangs").empty())
    server.erase("gangs", std::string(server.all("gangs").begin()->first));
  serve();
  run(10);
  EXPECT_EQ(running("urgent"), pods);
}

TEST_F(Slots, AJobThatAnotherJobOwnsIsAGangOfItsOwn) {
  add_job({"driver", 1});
  Json child = job_manifest({"workers", 2});
  child["metadata"]["ownerReferences"] =
      workloads.next_pod(workloads.owner("driver"), 0)["metadata"]["ownerReferences"];
  server.put("jobs", child);
  serve();
  EXPECT_EQ(gang_status("workers")["ready"], "2/2");
}

TEST_F(Slots, VolumesAndBudgetsThatCannotBeReadStopNoGang) {
  network.intercept = [](const Request& request) -> std::optional<Answer> {
    if (request.resource == "persistentvolumes" || request.resource.ends_with(".policy") ||
        request.resource.starts_with("storage"))
      return Answer{403, "", "forbidden"};
    return std::nullopt;
  };
  add_volume("data", "zone", "r");
  add_job({.name = "large", .pods = 9});
  const Replica& replica = serve();
  const std::int64_t writes = network.workload_writes;
  run(60);
  EXPECT_EQ(network.workload_writes, writes);
  add_job({.name = "train", .pods = 2, .claim = "data"});
  run(5);
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_THAT(replica.metrics(), HasSubstr(R"(unavailable{resource="persistentvolumes"} 1)"));
}

TEST_F(Slots, RunningPodsKeepTheirQuotaWhenASweepGetsOnePodForEachIndex) {
  add_queue("a", 8);
  add_job({.name = "sweep", .pods = 2, .more_completions = 3});
  serve();
  for (const int index : {0, 1}) workloads.finish_pod(pod("sweep", index));
  run(5);
  add_job({"next", 1});
  run(5);
  const auto before = running("sweep");
  workloads.patch("sweep", {{"spec", {{"parallelism", 5}}}});
  run(30);
  EXPECT_THAT(running("sweep"), AllOf(SizeIs(2), before));
  EXPECT_THAT(running("next"), SizeIs(0));
}

TEST_F(Slots, RunningPodsKeepTheirSlotsWhenASweepGetsOnePodForEachIndex) {
  add_job({.name = "sweep", .pods = 2, .more_completions = 2});
  serve();
  for (const int index : {0, 1}) workloads.finish_pod(pod("sweep", index));
  run(5);
  std::set<std::size_t> slot_counts;
  server.observe([&](const std::string& resource, const Json&, const Json& after) {
    if (resource == "gangs") slot_counts.insert(slots_of(admission_of(after)).size());
  });
  workloads.patch("sweep", {{"spec", {{"parallelism", 4}}}});
  run(30);
  EXPECT_THAT(slot_counts, ElementsAre(2));
}

TEST_F(Slots, TheLastPodOfAnElasticJobRunsElsewhereAfterItsRackIsLost) {
  add_job({.name = "train", .pods = 2, .minimum = 1});
  serve();
  add_rack("s", 4);
  workloads.finish_pod(pod("train", 0));
  run(5);
  for (const char* name : {"r-0", "r-1", "r-2", "r-3"}) server.erase("nodes", name);
  run(60);
  EXPECT_THAT(nodes("train"), ElementsAre("s-0"));
}

TEST_F(Slots, APodThatAMemberOwnsIsAGangOfItsOwn) {
  add_job({"driver", 1});
  serve();
  const Json& parent = server.get("pods", pod("driver", 0));
  Json child = pod_manifest({"child"});
  child["metadata"]["ownerReferences"][0] = {{"apiVersion", "v1"},
                                             {"kind", "Pod"},
                                             {"name", name_of(parent)},
                                             {"uid", parent["metadata"]["uid"]},
                                             {"controller", true}};
  server.put("pods", child);
  run(5);
  EXPECT_THAT(running("child"), SizeIs(1));
  EXPECT_EQ(says("driver"), "Admitted : ");
}

TEST_F(Slots, APodWhoseBindingIsNotSeenYetKeepsTheQuotaOfItsDeletedJob) {
  add_queue("a", 4);
  add_job({"first", 1, Way::kBind});
  run(1);
  refuse({"watch", "/pods"}, 429);
  serve();
  ASSERT_THAT(running("first"), SizeIs(1));
  add_job({"second", 1, Way::kSuspend});
  workloads.orphan("first");
  run(10);
  EXPECT_THAT(says("second"), StartsWith("Waiting Quota"));
  allow_all();
  workloads.finish_job("first");
  run(20);
  EXPECT_THAT(running("second"), SizeIs(1));
}

TEST_F(Slots, APodOnADeletedNodeIsAdoptedWhenTheNodeRegistersAgain) {
  add_stateful_set({"db", 1});
  serve().terminate();
  const Json old = server.get("nodes", node("db-0"));
  controllers.set_orphan_delay(40 * kSecond);
  server.erase("nodes", name_of(old));
  server.erase("gangs", server.all("gangs").begin()->first);
  serve();
  server.put("nodes", old);
  run(10);
  EXPECT_EQ(says("db"), "Admitted : ");
}

TEST_F(Slots, APodWhoseBindingIsNotSeenYetKeepsItsQuotaWhenItIsScaledAway) {
  add_queue("a", 8);
  add_job({"first", 2, Way::kBind});
  run(2);
  refuse({"watch", "/pods"}, 429);
  serve();
  ASSERT_THAT(running("first"), SizeIs(2));
  add_job({"second", 1, Way::kSuspend});
  workloads.stop_controller("first");
  workloads.resize("first", 1);
  run(10);
  EXPECT_THAT(says("second"), StartsWith("Waiting Quota"));
  server.delete_pod(pod("first", 1));
  allow_all();
  run(40);
  EXPECT_THAT(running("second"), SizeIs(1));
}

TEST_F(Slots, AGangWhoseEvictionIsBlockedStillAdoptsItsPods) {
  add_stateful_set({"db", 1});
  workloads.add_budget("db", 0);
  serve();
  const Json old = server.get("nodes", node("db-0"));
  const Json held = gang_status("db")["admission"];
  controllers.set_orphan_delay(40 * kSecond);
  server.erase("nodes", name_of(old));
  run(1);
  set_active("db", false);
  run(10);
  server.put("nodes", old);
  run(10);
  EXPECT_THAT(says("db"), StartsWith("Evicting Deactivated"));
  EXPECT_EQ(gang_status("db")["admission"], held);
}

/// The Gang of "db" cannot be written while it gives up a slot that another gang waits for.
struct UnrecordedReduction : ClusterFixture {
  UnrecordedReduction() {
    add_queue("a", 12);
    add_stateful_set({"db", 3});
    serve();
    add_job({"next", 1});
  }
  void fail_over_after(const std::function<void()>& undo) {
    run(30);
    replicas.back().terminate();
    allow_all();
    undo();
    serve();
    run(30);
    EXPECT_THAT(running("db"), SizeIs(3));
    EXPECT_THAT(says("next"), StartsWith("Waiting Quota"));
  }
};

TEST_F(UnrecordedReduction, ByScalingFreesNoQuota) {
  refuse({"update", "/gangs/statefulset-db"}, 403, "frozen");
  workloads.resize("db", 2);
  fail_over_after([this] { workloads.resize("db", 3); });
  EXPECT_THAT(events("db"), HasSubstr("its Gang cannot be written: frozen"));
}

TEST_F(UnrecordedReduction, ByABlockedEvictionFreesNoQuota) {
  workloads.add_budget("db", 1);
  run(1);
  set_active("db", false);
  run(1);
  refuse({"update", "/gangs/statefulset-db"}, 500);
  fail_over_after([this] { set_active("db", true); });
}

TEST_F(Slots, AReleaseCannotArriveAfterItsJobHasFinished) {
  add_job({"train", 1});
  std::optional<Request> late;
  network.intercept = [&](const Request& request) -> std::optional<Answer> {
    if (request.body.find("schedulingGates") == std::string::npos) return std::nullopt;
    late = request;
    return Answer{0, "", "connection reset"};
  };
  serve();
  Json status;
  status["conditions"][0] = {{"type", "Failed"}, {"status", "True"}};
  workloads.stop_controller("train");
  workloads.patch("train", {{"status", status}});
  run(30);
  EXPECT_THAT(says("train"), StartsWith("Finished"));
  EXPECT_EQ(server.handle(late.value()).code, 409);
}

TEST_F(Slots, ABlockedEvictionKeepsTheRankThatStillRunsOnASharedNode) {
  add_queue("a", 4);
  add_stateful_set({"db", 2, Way::kGate, "a", 2});
  serve();
  ASSERT_EQ(node("db-0"), node("db-1"));
  refuse({"db-1/eviction"}, 429);
  set_active("db", false);
  add_job({"next", 1, Way::kGate, "a", 2});
  run(40);
  EXPECT_EQ(text(gang_status("db"), {"admission", "podSetAssignments", "slots", "ranks"}), "1");
  set_active("db", true);
  run(20);
  EXPECT_THAT(running("next"), SizeIs(1));
  EXPECT_THAT(running("db"), ElementsAre("db-1"));
}

TEST_F(Slots, AJobThatWasScaledToZeroIsQueuedAgainAndCanPreempt) {
  serve();
  add_job(urgent(3));
  run(5);
  workloads.patch("urgent", {{"spec", {{"parallelism", 0}}}});
  add_job({"other", 2});
  run(20);
  EXPECT_THAT(running("other"), SizeIs(2));
  workloads.patch("urgent", {{"spec", {{"parallelism", 3}}}});
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(3)) << says("urgent");
}

TEST_F(Slots, AJobThatWasScaledToZeroReturnsToOneRackAndUsesQuota) {
  add_rack("s", 4);
  serve();
  add_job({"train", 3});
  run(5);
  for (const int pods : {0, 3}) {
    workloads.patch("train", {{"spec", {{"parallelism", pods}}}});
    run(20);
  }
  const std::multiset<std::string> used = nodes("train");
  ASSERT_THAT(used, SizeIs(3));
  EXPECT_EQ(used.begin()->front(), used.rbegin()->front());
  add_job({"other", 2});
  run(10);
  EXPECT_THAT(says("other"), StartsWith("Waiting Quota"));
}

TEST_F(Slots, AnElasticJobThatHasLostItsLastSlotIsQueuedAgain) {
  serve();
  add_job({.name = "sweep", .pods = 2, .minimum = 1});
  run(10);
  workloads.finish_pod(pod("sweep", 0));
  add_job({"other", 3});
  run(10);
  controllers.drain(node(pod("sweep", 1)));
  run(60);
  EXPECT_THAT(says("sweep"), StartsWith("Waiting"));
}

TEST_F(Slots, AWaitingJobThatIsScaledBelowItsFinishedPodsStillStarts) {
  serve();
  add_job({.name = "train", .pods = 3, .more_completions = 1});
  run(5);
  for (const std::string& name : running("train")) workloads.finish_pod(name);
  run(10);
  add_job(urgent(4));
  run(30);
  ASSERT_THAT(running("train"), IsEmpty());
  workloads.patch("train", {{"spec", {{"parallelism", 1}}}});
  run(10);
  set_active("urgent", false);
  run(30);
  EXPECT_THAT(running("train"), SizeIs(1)) << says("train");
}

TEST_F(Slots, AJobThatIsScaledUpDoesNotPreemptForRanksThatHaveFinished) {
  JobSpec job = urgent(1);
  job.more_completions = 3;
  add_job(job);
  add_job({"other", 2});
  serve();
  const std::set<std::string> others = running("other");
  ASSERT_THAT(others, SizeIs(2));
  for (const int rank : {0, 1}) {
    workloads.finish_pod(pod("urgent", rank));
    run(5);
  }
  workloads.resize("urgent", 4);
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(2));
  EXPECT_EQ(running("other"), others);
  EXPECT_THAT(events("other"), Not(HasSubstr("Preempted")));
}

TEST_F(Slots, TheQuotaOfAFinishedRankIsNotUsedTwiceAfterAFailover) {
  add_queue("a", 8);
  add_job({"train", 2});
  serve();
  add_job({"next", 1});
  refuse({"update", "/gangs/job-train"}, 500);
  workloads.finish_pod(pod("train", 1));
  run(10);
  replicas.back().terminate();
  allow_all();
  workloads.resize("train", 3);
  run(2);
  serve();
  run(30);
  EXPECT_EQ(running("train").size() + running("next").size(), 2);
}

TEST_F(Slots, AStatefulSetThatAdoptsItsPodsOneByOnePreemptsNobody) {
  add_stateful_set(urgent(2));
  add_job({"other", 2});
  serve();
  const std::set<std::string> others = running("other");
  ASSERT_THAT(others, SizeIs(2));
  Json owners = server.get("pods", "urgent-0")["metadata"]["ownerReferences"];
  workloads.orphan("urgent");
  run(10);
  workloads.stop_controller("urgent");
  add_stateful_set(urgent(2));
  owners[0]["uid"] = workloads.owner("urgent")["metadata"]["uid"];
  for (const char* name : {"urgent-0", "urgent-1"}) {
    run(5);
    server.patch("pods", name, {{"metadata", {{"ownerReferences", owners}}}});
  }
  run(30);
  EXPECT_EQ(says("urgent"), "Admitted : ");
  EXPECT_EQ(running("other"), others);
  EXPECT_THAT(events("other"), Not(HasSubstr("Preempted")));
}

}  // namespace
}  // namespace tessera::simulation
