// SPDX-License-Identifier: Apache-2.0
// Each row of the table of deadlines. bindTimeout is two minutes, and replacement.maxWait is ten.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using Deadlines = ClusterFixture;

TEST_F(Deadlines, APreemptorWithoutPodsEvictsOnlyOnce) {
  add_job({"low", 4});
  serve();
  workloads.limit_pods("urgent", 1);
  add_job(urgent(4, Way::kSuspend));
  run(100);
  fail_over();
  run(55);
  const auto pods = running("low");
  EXPECT_THAT(pods, SizeIs(4));
  run(600);
  fail_over();
  EXPECT_EQ(running("low"), pods);
  EXPECT_THAT(says("urgent"), StartsWith("Waiting MinMembers"));
  workloads.limit_pods("urgent", 4);
  run(40);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Deadlines, EachNewPodGivesAJobMoreTime) {
  workloads.limit_pods("train", 0);
  add_job({"train", 4});
  serve();
  for (int pods = 1; pods <= 4; ++pods) {
    run(100);
    workloads.limit_pods("train", pods);
  }
  run(3);
  EXPECT_THAT(running("train"), SizeIs(4));
  EXPECT_THAT(events("train"), Not(HasSubstr("BindTimeout")));
}

TEST_F(Deadlines, AGangThatNeverRanRestartsIfAPodIsNotBound) {
  controllers.set_unbindable("r-0", true);
  add_job({"train", 3});
  serve();
  run(20);
  EXPECT_THAT(says("train"), StartsWith("Admitted Unbound"));
  run(250);
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-2", "r-3"));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
}

TEST_F(Deadlines, OnlyTheUnboundPodOfARunningGangMoves) {
  add_job({"train", 3});
  serve();
  const std::string kept = pod("train", 1);
  controllers.set_unbindable("r-0", true);
  server.delete_pod(pod("train", 0));
  run(160);
  EXPECT_EQ(node(pod("train", 0)), "r-3");
  EXPECT_EQ(pod("train", 1), kept);
}

TEST_F(Deadlines, APodThatWasBoundUnseenIsNotEvicted) {
  ReplicaOptions options;
  options.settings.bind_timeout = 10 * kSecond;
  controllers.set_unbindable("r-0", true);
  add_stateful_set({"db", 1});
  serve(options);
  network.silent_watches = true;
  controllers.set_unbindable("r-0", false);
  run(15);
  EXPECT_THAT(network.log, AllOf(HasSubstr("/eviction 409"), Not(HasSubstr("/eviction 201"))));
  EXPECT_THAT(running("db"), SizeIs(1));
}

TEST_F(Deadlines, APlainPodThatIsNotBoundIsNeverDeleted) {
  controllers.set_unbindable("r-0", true);
  server.put("pods", pod_manifest({"notebook"}));
  serve({.configuration = "waitForPodsReady: {timeout: 1m}"});
  run(1000);
  EXPECT_THAT(says("notebook"), StartsWith("Admitted Unbound"));
  controllers.set_unbindable("r-0", false);
  run(5);
  EXPECT_THAT(running("notebook"), SizeIs(1));
}

TEST_F(Deadlines, OnlyBatchJobsMustGetReadyUnderTheChartsScope) {
  for (const char* name : {"r-0", "r-1"}) controllers.lose_image(name);
  add_job({"train", 1});
  add_stateful_set({"db", 1});
  ReplicaOptions options{.configuration = "waitForPodsReady: {timeout: 1m}"};
  options.settings.pods_ready_scope = config::PodsReadyScope::kBatchJobs;
  serve(options);
  EXPECT_THAT(says("train"), AllOf(StartsWith("Admitted PodsNotReady: pod train-0"),
                                   HasSubstr("ImagePullBackOff")));
  run(40);
  fail_over(options);
  run(20);
  EXPECT_THAT(events("train"), HasSubstr("PodsReadyTimeout"));
  EXPECT_THAT(says("train"), AllOf(StartsWith("Waiting Backoff"), HasSubstr("ImagePullBackOff")));
  EXPECT_THAT(says("db"), StartsWith("Admitted"));
  EXPECT_EQ(gang_status("db")["ready"], "0/1");
}

TEST_F(Deadlines, AnElasticJobDoesNotTimeOutForPodsThatAreLargerThanTheirSlots) {
  add_queue("a", 12);
  workloads.limit_pods("train", 2);  // The first two pods get the quota that is left.
  workloads.inject("train", [](Json& made) {
    made["spec"]["containers"][0]["resources"]["limits"][kGpu] = "4";
  });
  serve({.configuration = "waitForPodsReady: {timeout: 1m}"});
  add_job({.name = "train", .pods = 4, .way = Way::kSuspend, .gpus = 2, .minimum = 1});
  run(10);
  const std::set<std::string> pods = running("train");
  EXPECT_THAT(pods, SizeIs(2));
  workloads.limit_pods("train", 4);
  run(120);
  EXPECT_EQ(running("train"), pods);
  EXPECT_EQ(open_slots(slots_of(gang_status("train")["admission"])), 2) << gang_status("train");
}

TEST_F(Deadlines, AJobThatNeedsNoPodDoesNotTimeOut) {
  add_job({"failing", 1});
  workloads.fail_job("failing");
  serve({.configuration = "waitForPodsReady: {timeout: 1m}"});
  run(120);
  EXPECT_THAT(events("failing"), Not(HasSubstr("PodsReadyTimeout")));
}

TEST_F(Deadlines, AJobWithoutASpareRestartsAfterMaxWaitDespiteAFailover) {
  add_job({"train", 4});
  serve();
  add_rack("s", 4);
  controllers.fail_node("r-1");
  run(400);
  fail_over();
  run(190);
  EXPECT_THAT(says("train"),
              AllOf(StartsWith("Admitted NodeHealth"), HasSubstr("still terminating on node r-1")));
  run(70);
  EXPECT_THAT(nodes("train"), ElementsAre("s-0", "s-1", "s-2", "s-3"));
}

TEST_F(Deadlines, NoGangGivesUpWhileMostNodesAreNotReady) {
  add_job({"train", 4});
  serve();
  for (const char* name : {"r-1", "r-2", "r-3"}) controllers.fail_node(name);
  run(1000);
  EXPECT_THAT(nodes("train"), ElementsAre("r-0"));
}

TEST_F(Deadlines, AStatefulSetKeepsItsHealthyPods) {
  add_stateful_set({"db", 4});
  serve();
  server.erase("nodes", "r-3");
  run(1000);
  EXPECT_THAT(running("db"), SizeIs(3));
  EXPECT_THAT(says("db"), StartsWith("Admitted NodeHealth"));
}

TEST_F(Deadlines, PodsAreEvictedIfTheirJobCannotBeSuspended) {
  add_job({"low", 4});
  serve();
  refuse({"patch", "/jobs/low"}, 422);
  add_job(urgent(4));
  run(110);
  EXPECT_THAT(running("low"), SizeIs(4));
  run(40);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Deadlines, ABlockedEvictionIsCancelledAndAnotherVictimIsTaken) {
  refuse({"poddisruptionbudgets"}, 403);
  add_job({"low", 2});
  serve();
  run(60);
  add_stateful_set({"db", 2});
  workloads.add_budget("db", 1);
  run(5);
  add_job(urgent(2));
  run(100);
  EXPECT_THAT(says("db"), AllOf(StartsWith("Evicting Preempted"), HasSubstr("disruption budget")));
  run(60);
  EXPECT_THAT(running("db"), SizeIs(2));
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Deadlines, AnEvictionEndsWithItsPreemptor) {
  add_stateful_set({"db", 4});
  serve();
  refuse({"/eviction"}, 500);
  add_job(urgent(2));
  run(10);
  EXPECT_THAT(says("db"), StartsWith("Evicting"));
  server.erase("jobs", "urgent");
  run(3);
  EXPECT_EQ(says("db"), "Admitted : ");
}

TEST_F(Deadlines, AJobWithABudgetIsTheLastResort) {
  add_job({"old", 2});
  serve();
  run(60);
  add_job({"guarded", 2});
  workloads.add_budget("guarded", 0);
  run(5);
  add_job(urgent(2));
  run(30);
  EXPECT_THAT(running("guarded"), SizeIs(2));
  add_job({.name = "second", .pods = 2, .priority_class = "high"});
  run(30);
  EXPECT_THAT(running("second"), SizeIs(2));
}

TEST_F(Deadlines, ADeniedPreemptorEvictsOnlyOnce) {
  add_job({"low", 4});
  serve();
  refuse({"patch", "/pods/urgent", "schedulingGates"}, 422, "frozen");
  add_job(urgent(4));
  run(40);
  const auto pods = running("low");
  run(600);
  EXPECT_THAT(running("low"), AllOf(SizeIs(4), pods));
  EXPECT_EQ(says("urgent"), "Waiting Invalid: a pod cannot be released: frozen");
  allow_all();
  run(50);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Deadlines, AGangMayPassItsTimeLimitUntilItBlocksAReservation) {
  add_job({.name = "short", .limit_seconds = 10});
  serve({"reserving"});
  run(100);
  EXPECT_THAT(running("short"), SizeIs(1));
  add_job({"wide", 4});
  run(30);
  EXPECT_THAT(running("wide"), SizeIs(4));
  EXPECT_THAT(events("short"), HasSubstr("max-exec-time-seconds"));
}

TEST_F(Deadlines, ARemovedTimeLimitHoldsUntilTheNextAdmission) {
  add_job({.name = "short", .limit_seconds = 30});
  serve({"reserving"});
  workloads.patch("short", {{"metadata", {{"labels", {{kLimitLabel, nullptr}}}}}});
  run(5);
  fail_over({"reserving"});
  add_job({"wide", 4});
  run(60);
  EXPECT_THAT(running("wide"), SizeIs(4));
  workloads.finish_job("wide");
  set_active("short", true);
  run(10);
  add_job({"later", 4});
  run(100);
  EXPECT_THAT(running("short"), SizeIs(1));
}

TEST_F(Deadlines, TheTimeLimitCanBeEnforcedAlways) {
  add_job({.name = "short", .limit_seconds = 60});
  ReplicaOptions options;
  options.settings.max_exec_time = config::MaxExecTime::kAlways;
  serve(options);
  run(50);
  EXPECT_THAT(running("short"), SizeIs(1));
  run(30);
  EXPECT_THAT(says("short"), StartsWith("Waiting Inactive"));
}

TEST_F(Deadlines, AnElasticJobGivesBackTheSlotsWhosePodsDoNotAppear) {
  workloads.limit_pods("train", 2);
  add_job({.name = "train", .pods = 4, .minimum = 2});
  serve();
  add_job({"next", 1});
  run(130);
  EXPECT_THAT(running("next"), SizeIs(1));
  workloads.limit_pods("train", 4);
  run(5);
  EXPECT_THAT(running("train"), SizeIs(3));
}

TEST_F(Deadlines, AGangThatIsResizedDuringACancelledEvictionKeepsItsNewSize) {
  add_stateful_set({"db", 3});
  serve();
  refuse({"/eviction"}, 500);
  add_job(urgent(2));
  run(10);
  ASSERT_THAT(says("db"), StartsWith("Evicting"));
  workloads.resize("db", 4);
  run(3);
  server.erase("jobs", "urgent");
  run(5);
  EXPECT_THAT(running("db"), SizeIs(4));
}

TEST_F(Deadlines, AnElasticJobIsPlacedAnewIfOnlyItsEmptySlotsHaveHosts) {
  add_rack("s", 6);
  add_job({.name = "train", .pods = 3, .minimum = 1});
  workloads.inject("train", [](Json& pod) { pod["spec"]["nodeSelector"]["zone"] = "s"; });
  workloads.limit_pods("train", 0);
  serve();
  workloads.limit_pods("train", 1);
  run(10);
  EXPECT_THAT(nodes("train"), ElementsAre(StartsWith("s-")));
}

TEST_F(Deadlines, AGangBehindOneOfItsShapeGetsANewReasonAfterItsBackoff) {
  controllers.lose_image("r-0");
  add_job({"late", 4});
  serve({.configuration = "waitForPodsReady: {timeout: 1m}"});
  add_stateful_set({.name = "db", .claim = "local"});
  add_volume("local", "kubernetes.io/hostname", "r-1");
  run(5);
  add_job({"same", 4});
  run(70);
  EXPECT_THAT(says("late"), StartsWith("Waiting Backoff"));
  run(120);
  EXPECT_THAT(says("late"), StartsWith("Waiting Quota"));
}

TEST_F(Deadlines, AServiceKeepsItsOnlyPodWhileItsNodeRegistersAgain) {
  add_stateful_set({"db", 1});
  add_job({"rest", 3});
  serve();
  const Json old = server.get("nodes", node("db-0"));
  const Json uid = server.get("pods", "db-0")["metadata"]["uid"];
  controllers.set_orphan_delay(40 * kSecond);
  server.erase("nodes", name_of(old));
  run(10);
  server.put("nodes", old);
  run(60);
  EXPECT_EQ(field(server.get("pods", "db-0"), {"metadata", "uid"}), uid);
  EXPECT_EQ(says("db"), "Admitted : ");
}

TEST_F(Deadlines, AServiceWhoseControllerCannotCreateAPodSaysSo) {
  workloads.limit_pods("db", 2);
  add_stateful_set({"db", 3});
  serve();
  run(600);
  EXPECT_THAT(running("db"), SizeIs(2));
  EXPECT_THAT(says("db"), StartsWith("Admitted MinMembers"));
  workloads.limit_pods("db", 3);
  run(5);
  EXPECT_EQ(says("db"), "Admitted : ");
}

}  // namespace
}  // namespace tessera::simulation
