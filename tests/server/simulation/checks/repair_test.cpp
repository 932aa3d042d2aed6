// SPDX-License-Identifier: Apache-2.0
// A gang that has lost nodes comes before the gangs that wait.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct Repair : ClusterFixture {
  Repair() { add_queue("a", 400); }

  void set_gpus(std::initializer_list<const char*> names, std::int64_t gpus) {
    for (const char* name : names) controllers.set_gpus(name, gpus);
    run(5);
  }
  /// The Job "train" fills the rack and loses two nodes, while the Job "small" waits.
  void lose_two_nodes(ReplicaOptions options = {}) {
    add_job({"train", 4});
    serve(std::move(options));
    add_job({"small", 1});
    set_gpus({"r-0", "r-1"}, 0);
  }
  /// The Job "urgent" runs on the first three nodes, and the Job "low" on the spare.
  void occupy_spare(ReplicaOptions options = {}) {
    add_job(urgent(3));
    serve(std::move(options));
    add_job({"low", 1});
    run(5);
  }
  void expect_repaired(const std::string& owner, std::size_t pods) {
    EXPECT_THAT(running(owner), SizeIs(pods));
    EXPECT_THAT(events(owner), Not(HasSubstr("NodeFailures")));
  }
};

TEST_F(Repair, ARebootedNodeIsHeldUntilItsTaintIsGone) {
  add_job({"train", 4});
  serve();
  add_job({"small", 1});
  controllers.set_taint_delay(5 * kSecond);
  controllers.reboot("r-0", 20 * kSecond);
  run(40);
  expect_repaired("train", 4);
}

TEST_F(Repair, AGangThatHasItsMinimumHoldsARebootedNodeToo) {
  add_rack("s", 2);
  for (const char* name : {"r-0", "r-1", "r-2", "r-3"}) controllers.set_gpus(name, 0);
  add_job({.name = "train", .pods = 2, .way = Way::kBind, .gpus = 2, .minimum = 1});
  serve();
  add_job({"small", 1});
  set_gpus({"s-0"}, 3);
  controllers.set_taint_delay(5 * kSecond);
  controllers.reboot("s-1", 10 * kSecond);
  run(30);
  EXPECT_THAT(nodes("train"), ElementsAre("s-0", "s-1"));
}

TEST_F(Repair, NodesThatReturnInTurnAreHeldThroughAFailover) {
  lose_two_nodes();
  set_gpus({"r-0"}, 4);
  EXPECT_THAT(says("train"), HasSubstr("room is held for 1 pod"));
  fail_over();
  set_gpus({"r-1"}, 4);
  expect_repaired("train", 4);
}

TEST_F(Repair, AHeldNodeUsesNoFurtherQuota) {
  add_queue("a", 20);
  lose_two_nodes();
  set_gpus({"r-0"}, 4);
  fail_over();
  add_rack("s", 1);
  run(5);
  EXPECT_THAT(says("train"), HasSubstr("room is held for 1 pod"));
  EXPECT_THAT(nodes("small"), ElementsAre("s-0"));
}

TEST_F(Repair, KueuesProfileHoldsNoNode) {
  lose_two_nodes({"kueue-0.19"});
  set_gpus({"r-0"}, 4);
  EXPECT_THAT(nodes("small"), ElementsAre("r-0"));
}

TEST_F(Repair, AHigherPriorityTakesAHeldNodeInsteadOfPreempting) {
  lose_two_nodes();
  set_gpus({"r-0"}, 4);
  add_job(urgent(1));
  run(10);
  EXPECT_THAT(nodes("urgent"), ElementsAre("r-0"));
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(Repair, ANewLeaderReplacesANodeThatBrokeWhileNobodyLed) {
  add_job({"train", 3});
  serve().terminate();
  add_job({"small", 1});
  set_gpus({"r-0"}, 0);
  serve();
  expect_repaired("train", 3);
}

TEST_F(Repair, ASliceThatHasLostAllItsNodesHoldsThemAsTheyReturn) {
  Json job = job_manifest({"train", 4});
  job["spec"]["template"]["metadata"]["annotations"] = {
      {"kueue.x-k8s.io/podset-slice-required-topology", kRackLabel},
      {"kueue.x-k8s.io/podset-slice-size", "2"}};
  server.put("jobs", job);
  serve();
  add_job({"small", 1});
  set_gpus({"r-0", "r-1"}, 0);
  set_gpus({"r-0"}, 4);
  set_gpus({"r-1"}, 4);
  expect_repaired("train", 4);
}

TEST_F(Repair, AGangThatCanBeCompletedTakesTheNodeThatAnotherHolds) {
  add_rack("r", 7);
  add_job({"first", 4});
  serve();
  add_job({"second", 3});
  run(5);
  set_gpus({"r-0", "r-1", "r-2", "r-4", "r-5"}, 0);
  set_gpus({"r-0"}, 4);
  EXPECT_THAT(says("first"), HasSubstr("room is held"));
  set_gpus({"r-1"}, 4);
  expect_repaired("second", 3);
  EXPECT_THAT(says("first"), Not(HasSubstr("room is held")));
}

TEST_F(Repair, AGangThatHasNotRunDoesNotMoveToAHeldNode) {
  lose_two_nodes();
  add_rack("s", 2);
  workloads.limit_pods("late", 0);
  server.erase("jobs", "small");
  add_job({"late", 1, Way::kSuspend});
  set_gpus({"r-0"}, kGpusPerNode);
  for (const char* name : {"s-0", "s-1"})
    server.patch("nodes", name, {{"spec", {{"unschedulable", true}}}});
  run(5);
  workloads.limit_pods("late", INT64_MAX);
  set_gpus({"r-1"}, kGpusPerNode);
  expect_repaired("train", 4);
}

/// The PodGroup grows onto a node whose taint its pods do not tolerate, and opens those slots.
TEST_F(Repair, AnOptionalReplicaDoesNotMoveToAHeldNode) {
  add_rack("s", 2);
  TreeService tree(loop, server, workloads);
  tree.pod_spec.gpus = kGpusPerNode / 2;
  tree.scale_to({"one", "two"});
  serve();
  add_job({"train", 4});
  run(10);
  controllers.set_taint_delay(20 * kSecond);
  controllers.reboot("r-0", 5 * kSecond);
  controllers.reboot("s-0", 23 * kSecond);
  run(30);
  expect_repaired("train", 4);
}

TEST_F(Repair, AnOpenSlotPreemptsAndItsGangWaitsForTheVictim) {
  occupy_spare({"hasty"});
  workloads.stop_controller("low");
  controllers.drain("r-0");
  run(50);
  fail_over({"hasty"});
  EXPECT_THAT(says("urgent"), HasSubstr("it gets one when ml/job-low"));
  server.delete_pod(pod("low", 0));
  run(25);
  expect_repaired("urgent", 3);
}

TEST_F(Repair, AnOpenSlotReclaimsFromABorrower) {
  add_queue("a", 16, true);
  add_queue("b", 0, true);
  add_job({"train", 3});
  serve();
  add_job({.name = "borrower", .queue = "b", .priority_class = "high"});
  run(5);
  ASSERT_THAT(running("borrower"), SizeIs(1));
  controllers.drain("r-0");
  run(50);
  expect_repaired("train", 3);
}

TEST_F(Repair, NobodyIsPreemptedIfTheGangWouldStayBelowItsMinimum) {
  occupy_spare();
  const auto pods = running("low");
  set_gpus({"r-0", "r-1"}, 0);
  run(100);
  EXPECT_EQ(running("low"), pods);
  set_gpus({"r-0"}, 4);
  run(25);
  expect_repaired("urgent", 3);
}

TEST_F(Repair, AnOpenSlotPreemptsOnlyOnceItsPodExists) {
  occupy_spare();
  workloads.limit_pods("urgent", 2);
  controllers.drain("r-0");
  run(60);
  EXPECT_THAT(running("low"), SizeIs(1));
  workloads.limit_pods("urgent", 3);
  run(25);
  expect_repaired("urgent", 3);
}

TEST_F(Repair, ARepairHasNoPatience) {
  occupy_spare({"goodput"});
  run(3600);
  controllers.drain("r-0");
  run(30);
  expect_repaired("urgent", 3);
}

TEST_F(Repair, AServiceHasPatienceOnlyIfItAsks) {
  install_deployments();
  for (const char* name : {"one", "two", "three", "four"}) add_job({name, 1});
  serve({"goodput"});
  run(3600);
  add_deployment({"web", 1, Way::kGate, "a", kGpusPerNode, "high"});
  add_stateful_set({"notebook", 1, Way::kGate, "a", kGpusPerNode, "high"});
  Json patient = stateful_set_manifest({"patient", 1, Way::kGate, "a", kGpusPerNode, "high"});
  patient["metadata"]["annotations"]["tessera.dev/max-patience"] = "5m";
  server.put("statefulsets", patient);
  run(280);
  EXPECT_THAT(running("web"), SizeIs(1));
  EXPECT_THAT(running("notebook"), SizeIs(1));
  EXPECT_THAT(says("patient"), StartsWith("Waiting Patience"));
  run(50);
  EXPECT_THAT(running("patient"), SizeIs(1));
}

TEST_F(Repair, AnOpenSlotLeavesThePreemptorsRoomAlone) {
  add_job({.name = "train", .pods = 2, .priority_class = "high"});
  serve();
  add_job({"quick", 1});
  add_job({"slow", 1});
  run(5);
  workloads.stop_controller("slow");
  add_job(urgent(2));
  run(25);
  set_gpus({"r-0"}, 0);
  server.delete_pod(pod("slow", 0));
  run(25);
  EXPECT_THAT(running("urgent"), SizeIs(2));
}

TEST_F(Repair, AfterItsDeadlineAServiceTakesOnlyNodesForWhichItHasPods) {
  add_stateful_set({"db", 4});
  serve({"hasty"});
  run(10);
  add_job({"small", 1});
  workloads.limit_pods("db", 3);
  controllers.reboot("r-2", 65 * kSecond);
  controllers.reboot("r-3", 80 * kSecond);
  run(75);
  EXPECT_THAT(running("db"), SizeIs(3));
  run(15);
  EXPECT_THAT(nodes("small"), ElementsAre("r-3"));
}

TEST_F(Repair, AShrunkJobGrowsBackNodeByNodeAfterAFailover) {
  Json job = job_manifest({.name = "sweep", .pods = 4, .more_completions = 96});
  job["metadata"]["annotations"]["kueue.x-k8s.io/job-min-parallelism"] = "1";
  server.put("jobs", job);
  serve();
  controllers.reboot("r-0", 30 * kSecond);
  controllers.reboot("r-1", 60 * kSecond);
  run(10);
  EXPECT_THAT(hosts_in(gang_status("sweep")["admission"]), SizeIs(2));
  fail_over();
  run(25);
  EXPECT_THAT(running("sweep"), SizeIs(3));
  run(30);
  expect_repaired("sweep", 4);
}

TEST_F(Repair, NodesWhosePodsNeverStartAreAllAvoided) {
  for (const char* name : {"r-0", "r-2"}) controllers.lose_image(name);
  add_job({"train", 2});
  const ReplicaOptions options{.configuration = "waitForPodsReady: {timeout: 1m}"};
  serve(options);
  run(90);
  fail_over(options);
  run(300);
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-3"));
}

TEST_F(Repair, ARejectedPodMovesToTheSpare) {
  controllers.set_rejecting("r-0", true);
  add_job({"train", 3});
  serve();
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-2", "r-3"));
  EXPECT_THAT(workloads.pods_of("train"), SizeIs(4));
}

TEST_F(Repair, ARejectedPodKeepsItsNodeIfThereIsNoSpare) {
  controllers.set_rejecting("r-0", true);
  add_job({"train", 4});
  serve();
  add_job({"small", 1});
  run(5);
  controllers.set_rejecting("r-0", false);
  run(15);
  expect_repaired("train", 4);
}

TEST_F(Repair, AGangThatIsSparedByAReclaimKeepsItsOtherHeldNodes) {
  add_queue("a", 0, true);
  add_queue("b", 400, true);
  add_job(urgent(4));
  serve();
  set_gpus({"r-0", "r-1", "r-2"}, 0);
  add_job({"small", 1});
  set_gpus({"r-0", "r-1"}, kGpusPerNode);
  add_job({"owner", 1, Way::kGate, "b"});
  run(5);
  EXPECT_THAT(running("owner"), SizeIs(1));
  EXPECT_THAT(says("urgent"), StartsWith("Admitted NodeHealth"));
  EXPECT_THAT(running("small"), IsEmpty());
}

}  // namespace
}  // namespace tessera::simulation
