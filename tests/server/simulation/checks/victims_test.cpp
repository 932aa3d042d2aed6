// SPDX-License-Identifier: Apache-2.0
// Pods are stopped only for a preemptor that can start, and within their disruption budgets.
#include "server/scheduler/row_bodies.h"
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct Victims : ClusterFixture {
  Victims() {
    install_deployments();
    server.install("namespaces");
  }

  /// Starts the Deployment "web", and returns its pods.
  std::set<std::string> start_web(std::int64_t pods, std::int64_t max_unavailable) {
    add_deployment({"web", pods});
    workloads.add_budget("web", max_unavailable);
    run(10);
    EXPECT_THAT(running("web"), SizeIs(pods));
    return running("web");
  }
  /// The StatefulSet "db" borrows all the quota of queue a, and its budget allows no eviction.
  ReplicaOptions start_borrower(bool reclaim_ignores_budgets) {
    add_queue("a", 16, true);
    add_queue("b", 0, true);
    add_stateful_set({.name = "db", .pods = 4, .queue = "b"});
    workloads.add_budget("db", 0);
    ReplicaOptions options;
    options.settings.reclaim_ignores_budgets = reclaim_ignores_budgets;
    serve(options);
    run(10);
    return options;
  }
  /// Returns a Job of a high priority that cannot share a node with a pod of "web".
  static Json averse_job(std::int64_t pods) {
    Json job = job_manifest(urgent(pods));
    job["spec"]["template"]["spec"]["affinity"]["podAntiAffinity"]
       ["requiredDuringSchedulingIgnoredDuringExecution"][0] = {
           {"topologyKey", "kubernetes.io/hostname"},
           {"labelSelector", {{"matchLabels", {{"app", "web"}}}}}};
    return job;
  }
};

TEST_F(Victims, TheWholeSetMustFitTheBudget) {
  serve();
  const auto pods = start_web(4, 1);
  add_job(urgent(2));
  run(300);
  EXPECT_EQ(running("web"), pods);
  EXPECT_THAT(says("urgent"), HasSubstr("disruption budget ml/web"));
  workloads.add_budget("web", 2);
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, UnreadyPodsNeedADisruptionUnlessTheirBudgetLetsThemGo) {
  add_queue("a", 400);
  add_job({"healthy", 1});
  serve();
  const auto pods = start_web(3, 1), healthy = running("healthy");
  for (const std::string& each : pods) controllers.crash_in_place(each, 1000 * kSecond);
  run(5);
  add_job(urgent(3));
  run(300);
  EXPECT_EQ(running("healthy"), healthy);
  EXPECT_THAT(says("urgent"), HasSubstr("disruption budget ml/web"));
  server.patch("poddisruptionbudgets", "web",
               {{"spec", {{"unhealthyPodEvictionPolicy", "AlwaysAllow"}}}});
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(3));
}

TEST_F(Victims, APodThatEndsOnADrainedNodeDoesNotMakeItsQueueBorrow) {
  add_queue("a", 16, true);
  add_queue("b", 16, true);
  add_stateful_set({.name = "db", .pods = 4});
  serve();
  run(10);
  add_job({.name = "other", .queue = "b"});
  controllers.delay_next_step("db-0", 20 * kSecond);
  controllers.drain(node("db-0"));
  run(60);
  EXPECT_THAT(running("db"), SizeIs(3));
}

TEST_F(Victims, TwoPodsThatEndOnOneDrainedNodeDoNotMakeTheirQueueBorrow) {
  add_queue("a", 16, true);
  add_queue("b", 16, true);
  add_stateful_set({.name = "db", .pods = 2, .gpus = 2, .priority_class = "high"});
  add_job({"low", 3});
  serve();
  run(10);
  add_job({.name = "other", .queue = "b"});
  for (const char* each : {"db-0", "db-1"}) controllers.delay_next_step(each, 20 * kSecond);
  server.patch("nodes", node("db-0"), {{"spec", {{"unschedulable", true}}}});
  server.delete_pod("db-0");
  run(10);
  EXPECT_THAT(events("low"), Not(HasSubstr("InCohortReclamation")));
}

TEST_F(Victims, RefusalsOfLongAgoDoNotLengthenABackoff) {
  add_stateful_set({.name = "db", .pods = 4});
  ReplicaOptions options;
  options.settings.bind_timeout = 10 * kSecond;
  serve(options);
  add_job(urgent(1));
  const auto be_refused_for = [this](std::int64_t seconds) {
    network.intercept = [](const Request& request) -> std::optional<Answer> {
      if (!request.path.ends_with("/eviction")) return std::nullopt;
      return Answer{429, "", "the eviction would violate the pod's disruption budget", 0, true};
    };
    set_active("urgent", true);
    run(seconds);
    allow_all();
  };
  be_refused_for(4000);
  set_active("urgent", false);
  run(8000);
  be_refused_for(15);
  EXPECT_THAT(running("urgent"), IsEmpty());
  run(120);
  EXPECT_THAT(running("urgent"), SizeIs(1));
}

TEST_F(Victims, AReservationDoesNotWaitForAService) {
  add_rack("s", 4);
  add_queue("a", 400);
  add_job({.name = "short", .pods = 4, .limit_seconds = 3600});
  serve({"reserving"});
  start_web(1, 1);
  add_job({"wide", 4});
  run(5);
  add_job({"beside-web", 3});
  run(10);
  EXPECT_THAT(running("beside-web"), SizeIs(3));
  EXPECT_THAT(text(gang_status("wide"), {"requeueState", "startsAt"}), HasSubstr("T09:00:"));
  EXPECT_THAT(text(gang_status("wide"), {"requeueState", "startsBy"}), HasSubstr("T09:00:"));
}

TEST_F(Victims, TheCohortIsBlamedOnlyWhileTheQueueHasQuotaLeft) {
  start_borrower(false);
  add_rack("s", 4);
  add_queue("a", 4, true);
  add_queue("b", 12, true);
  add_job({"owner", 1});
  add_job({.name = "more", .queue = "b"});
  run(10);
  EXPECT_THAT(says("owner"), StartsWith("Waiting QuotaParent:"));
  EXPECT_THAT(says("more"), StartsWith("Waiting Quota:"));
}

TEST_F(Victims, AnotherVictimMakesUpTheRestBesideALargeService) {
  add_rack("r", 40);
  add_queue("a", 160);
  add_job({"old", 1});
  serve();
  start_web(39, 1);
  add_job(urgent(2));
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
  EXPECT_THAT(running("web"), SizeIs(38));
}

TEST_F(Victims, APodThatBecomesUnreadyChangesNoOtherGangUnderItsBudget) {
  add_rack("r", 40);
  add_queue("a", 160);
  const Replica& leader = serve();
  const auto pods = start_web(40, 1);
  const auto before = std::ssize(leader.journal());
  controllers.crash_in_place(*pods.begin(), 10 * kSecond);
  run(30);
  std::set<std::string> gangs;
  int counts = 0;
  for (auto row = leader.journal().begin() + before; row != leader.journal().end(); ++row) {
    if (row->kind == "decision") gangs.insert(server::read_gang_row(row->body)->workload->key());
    counts += row->kind == "order" && row->body.starts_with(R"({"budgetCounts":)") ? 1 : 0;
  }
  EXPECT_THAT(gangs, SizeIs(1));
  EXPECT_EQ(counts, 2);
}

TEST_F(Victims, ANewLeaderKnowsWhatTheBudgetsAllow) {
  serve();
  start_web(4, 2);
  fail_over();
  add_job(urgent(2));
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, TwoPreemptorsShareOneBudget) {
  serve();
  start_web(4, 1);
  refuse({"/eviction"}, 503);
  add_job(urgent(1));
  add_job({.name = "second", .priority_class = "high"});
  run(10);
  allow_all();
  run(40);
  EXPECT_THAT(running("web"), SizeIs(3));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction 429")));
}

TEST_F(Victims, NoneIsStoppedIfABudgetArrivesWhileThePreemptionIsDecided) {
  add_job({"low", 3});
  ReplicaOptions options;
  options.least_commit_time = 500 * kMillisecond;
  serve(options);
  start_web(1, 1);
  server.erase("poddisruptionbudgets", "web");
  run(5);
  const auto pods = running("low");
  add_job(urgent(4, Way::kSuspend));
  loop.run_for(300 * kMillisecond);
  workloads.add_budget("web", 0);
  run(20);
  EXPECT_EQ(running("low"), pods);
  EXPECT_THAT(events("low"), HasSubstr("EvictionCancelled"));
  EXPECT_THAT(says("urgent"), HasSubstr("the disruption budget ml/web does not allow"));
}

TEST_F(Victims, NoneIsStoppedIfABudgetShrinksToSomeOfThemWhileThePreemptionIsDecided) {
  ReplicaOptions options;
  options.least_commit_time = 500 * kMillisecond;
  serve(options);
  const auto pods = start_web(4, 2);
  add_job(urgent(2, Way::kSuspend));
  loop.run_for(300 * kMillisecond);
  workloads.add_budget("web", 1);
  run(20);
  EXPECT_EQ(running("web"), pods);
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
  EXPECT_THAT(says("urgent"), HasSubstr("the disruption budget ml/web does not allow"));
  workloads.add_budget("web", 2);
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, ASuspendedJobOnTaintedNodesReclaimsAlthoughItsFirstFlavorHasNoGpus) {
  add_queue("a", 16, true);
  add_queue("b", 0, true);
  add_cpu_flavor();
  taint_gpu_nodes();
  add_job({.name = "borrower", .pods = 4, .queue = "b"});
  serve();
  run(10);
  add_job({"owner", 2, Way::kSuspend});
  run(30);
  EXPECT_THAT(running("owner"), SizeIs(2));
}

TEST_F(Victims, ASuspendedJobOnTaintedNodesIsResumedOnlyIfItCouldPreemptForQuota) {
  taint_gpu_nodes();
  add_job({"low", 4});
  serve();
  add_job({"equal", 2, Way::kSuspend});
  run(10);
  add_job(urgent(2, Way::kSuspend));
  run(1);
  EXPECT_THAT(workloads.pods_of("equal"), IsEmpty());
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, ASuspendedJobOnTaintedNodesIsResumedWhenALowerPriorityGetsQuota) {
  taint_gpu_nodes();
  add_job({"first", 1, Way::kGate, "a", kGpusPerNode, "high"});
  add_job({"second", 1, Way::kGate, "a", kGpusPerNode, "high"});
  add_queue("a", 8);
  serve();
  add_job(urgent(2, Way::kSuspend));
  add_job({"low", 1});
  run(10);
  workloads.finish_job("first");
  run(10);
  ASSERT_THAT(running("low"), SizeIs(1));
  workloads.finish_job("second");
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, APreemptorSearchesAgainIfAGangThatItAwaitsBecomesActiveAgain) {
  add_job({"held", 2});
  add_job({"low", 2});
  serve();
  const std::set<std::string> pods = running("low");
  refuse({"update", "/gangs/"}, 500);
  set_active("held", false);
  run(1);
  add_job(urgent(4));
  run(2);
  set_active("held", true);
  run(2);
  allow_all();
  run(3);
  EXPECT_THAT(says("held"), StartsWith("Admitted"));
  EXPECT_EQ(running("low"), pods);
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

/// The budget allows both evictions when they are decided, and none when they arrive.
struct RefusedVictims : Victims {
  RefusedVictims() {
    serve();
    start_web(4, 2);
    refuse({"/eviction"}, 503);
    add_job(urgent(2));
    run(1);
    workloads.add_budget("web", 0);
    allow_all();
    run(5);
    EXPECT_THAT(network.log, HasSubstr("/eviction 429"));
    workloads.add_budget("web", 1);
    run(5);
  }
};

TEST_F(RefusedVictims, NoneIsStoppedWhileTheBudgetAllowsOnlySome) {
  run(100);
  EXPECT_THAT(running("web"), SizeIs(4));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction 201")));
}

TEST_F(RefusedVictims, AllAreStoppedWhenTheBudgetAllowsAllInTime) {
  workloads.add_budget("web", 2);
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
  EXPECT_THAT(network.log, Not(HasSubstr("EvictionCancelled")));
}

TEST_F(Victims, ARefusedPreemptorBacksOffEvenFromNewVictims) {
  refuse({"poddisruptionbudgets"}, 403);
  ReplicaOptions options;
  options.settings.bind_timeout = 10 * kSecond;
  serve(options);
  start_web(4, 1);
  add_job(urgent(2));
  run(400);
  const auto pods = running("web");
  run(400);
  EXPECT_THAT(running("web"), AllOf(SizeIs(4), pods));
  EXPECT_THAT(says("urgent"), HasSubstr("an eviction was refused"));
}

TEST_F(Victims, AJobEvictsNobodyUntilItsMinimumOfPodsExists) {
  add_job({"low", 4});
  serve();
  const auto pods = running("low");
  workloads.limit_pods("urgent", 1);
  add_job(urgent(2));
  run(30);
  fail_over();
  run(30);
  EXPECT_EQ(running("low"), pods);
  EXPECT_THAT(says("urgent"), HasSubstr("until its pods exist"));
  workloads.limit_pods("urgent", 2);
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, AGangInATerminatingNamespaceIsNotAdmitted) {
  server.put("namespaces", named("ml"));
  add_job({"first", 4});
  serve();
  add_job({"next", 4, Way::kSuspend});
  server.patch("namespaces", "ml",
               {{"metadata", {{"deletionTimestamp", timestamp(loop.wall_time())}}}});
  run(5);
  workloads.finish_job("first");
  run(5);
  fail_over();
  EXPECT_EQ(says("next"), "Waiting Gated: held by the deletion of its namespace");
}

TEST_F(Victims, ByDefaultABudgetProtectsABorrower) {
  start_borrower(false);
  add_job({"owner", 4});
  run(300);
  EXPECT_THAT(running("db"), SizeIs(4));
  EXPECT_THAT(says("owner"), HasSubstr("disruption budget ml/db"));
}

TEST_F(Victims, ABudgetCanBeMadeToDelayAReclaimOnlyByTheTimeout) {
  const ReplicaOptions options = start_borrower(true);
  add_job({"owner", 4});
  run(100);
  fail_over(options);
  EXPECT_THAT(running("db"), SizeIs(4));
  run(45);
  EXPECT_THAT(running("owner"), SizeIs(4));
}

TEST_F(Victims, ABorrowerCannotHideBehindAStopThatItsBudgetBlocks) {
  start_borrower(true);
  set_active("db", false);
  run(10);
  add_job({"owner", 4});
  run(150);
  EXPECT_THAT(running("owner"), SizeIs(4));
}

TEST_F(Victims, OnlyAReclaimKeepsWaitingForAStopThatTurnsOutToBeBlocked) {
  start_borrower(true);
  add_queue("b", 16, true);
  refuse({"/eviction"}, 503);
  set_active("db", false);
  run(1);
  add_job({.name = "urgent", .pods = 4, .queue = "b", .priority_class = "high"});
  run(2);
  ASSERT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
  allow_all();
  run(150);
  EXPECT_THAT(says("urgent"), Not(StartsWith("Waiting Preempting")));
  EXPECT_THAT(running("db"), SizeIs(4));
}

TEST_F(Victims, WithinOneQueueABudgetAlwaysHolds) {
  start_borrower(true);
  add_queue("b", 16, true);
  add_job({.name = "urgent", .pods = 4, .queue = "b", .priority_class = "high"});
  run(300);
  EXPECT_EQ(says("db"), "Admitted : ");
  EXPECT_THAT(says("urgent"), HasSubstr("disruption budget ml/db"));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
}

TEST_F(Victims, AGangWaitsForItsPriorityClassAndThenKeepsItsPriority) {
  serve();
  add_job({.name = "train", .pods = 4, .way = Way::kSuspend, .priority_class = "top"});
  run(10);
  EXPECT_EQ(says("train"), "Waiting Gated: held by PriorityClass top, which was not found");
  Json top = named("top");
  top["value"] = 5000;
  server.put("priorityclasses", top);
  run(10);
  const auto pods = running("train");
  server.erase("priorityclasses", "top");
  workloads.patch("train",
                  {{"metadata", {{"labels", {{"kueue.x-k8s.io/priority-class", "typo"}}}}}});
  add_job(urgent(4));
  run(10);
  fail_over();
  run(10);
  EXPECT_THAT(running("train"), AllOf(SizeIs(4), pods));
}

TEST_F(Victims, AnAntiAffinityIsNamedAndEvictsNobody) {
  add_queue("a", 400);
  serve();
  const auto pods = start_web(4, 4);
  server.put("jobs", averse_job(2));
  run(60);
  EXPECT_EQ(running("web"), pods);
  EXPECT_THAT(says("urgent"), HasSubstr("anti-affinity keeps it away from pod " + *pods.begin()));
  workloads.resize("web", 2);
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Victims, WaitingPodsAreNotReadAgainWhenTheirNeighborsChange) {
  server.put("jobs", averse_job(40));
  serve();
  run(20);
  const std::int64_t reads = network.pod_reads;
  for (int i = 0; i < 5; ++i) {
    Json pod = pod_manifest({.name = "web", .way = Way::kSuspend});
    pod["spec"]["nodeName"] = "r-0";
    server.put("pods", pod);
    run(5);
    EXPECT_THAT(says("urgent"), HasSubstr("away from pod web"));
    server.erase("pods", "web");
    run(5);
    EXPECT_THAT(says("urgent"), Not(HasSubstr("away from")));
  }
  EXPECT_EQ(network.pod_reads, reads);
}

TEST_F(Victims, AJobThatFailsWhileItShrinksEvictsNobody) {
  Json top = named("top");
  top["value"] = 5000;
  server.put("priorityclasses", top);
  add_job({.name = "elastic", .pods = 3, .priority_class = "high", .minimum = 1});
  serve();
  add_stateful_set({.name = "db"});
  run(10);
  const auto pods = running("db");
  Json job = job_manifest({.name = "urgent", .priority_class = "top"});
  job["spec"]["template"]["spec"]["nodeSelector"]["kubernetes.io/hostname"] =
      node(pod("elastic", 2));
  controllers.delay_next_step(pod("elastic", 2), 6 * kSecond);
  server.put("jobs", job);
  run(3);
  ASSERT_THAT(says("elastic"), StartsWith("Admitted Preempted"));
  workloads.stop_controller("elastic");
  workloads.fail_job("elastic");
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(1));
  EXPECT_EQ(running("db"), pods);
  EXPECT_THAT(events("db"),
              AllOf(Not(HasSubstr("Preempted")), Not(HasSubstr("EvictionCancelled"))));
}

TEST_F(Victims, ADeniedReleaseDoesNotHideWhyOtherPodsAreStopped) {
  add_job({.name = "train", .pods = 4, .minimum = 1});
  serve();
  refuse({"patch", "/pods/train"}, 422, "denied by a change freeze");
  server.delete_pod(pod("train", 0));
  run(10);
  ASSERT_THAT(says("train"), StartsWith("Admitted Invalid"));
  controllers.delay_next_step(pod("train", 3), 10 * kSecond);
  add_job(urgent(1));
  run(3);
  EXPECT_THAT(says("train"), AllOf(StartsWith("Admitted Preempted"), HasSubstr("change freeze")));
}

TEST_F(Victims, AJobThatIsScaledDownWhileItShedsPodsDoesNotPreemptForItsOldSize) {
  Json middle = named("middle");
  middle["value"] = 10;
  server.put("priorityclasses", middle);
  add_stateful_set({"low", 1});
  workloads.add_budget("low", 0);
  serve();
  run(10);
  add_job({.name = "sweep", .pods = 4, .priority_class = "middle", .minimum = 1});
  run(10);
  controllers.delay_next_step(pod("sweep", 2), 10 * kSecond);
  add_job(urgent(1));
  run(2);
  workloads.resize("sweep", 2);
  run(20);
  ASSERT_THAT(running("urgent"), SizeIs(1));
  server.erase("poddisruptionbudgets", "low");
  run(20);
  EXPECT_THAT(events("low"), Not(HasSubstr("Preempted")));
}

TEST_F(Victims, AJobThatHasShedEmptySlotsDoesNotPreemptToGetThemBack) {
  add_queue("a", 0, true);
  add_queue("b", 16, true);
  serve();
  add_job({"low", 1});
  run(5);
  workloads.limit_pods("urgent", 1);
  JobSpec elastic = urgent(3, Way::kSuspend);
  elastic.minimum = 2;
  add_job(elastic);
  run(5);
  add_job({"owner", 1, Way::kGate, "b"});
  run(10);
  EXPECT_THAT(running("owner"), SizeIs(1));
  EXPECT_THAT(events("low"), Not(HasSubstr("Preempted")));
}

}  // namespace
}  // namespace tessera::simulation
