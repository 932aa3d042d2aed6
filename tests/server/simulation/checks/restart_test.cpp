// SPDX-License-Identifier: Apache-2.0
// A gang that has run keeps the rights of repair while its controller restarts all its pods.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct Restart : ClusterFixture {
  Restart() { add_queue("a", 400); }

  /// All ranks of the Job "urgent" end when one does. Four Jobs of a lower priority compete with
  /// it.
  void train_beside_backlog(std::int64_t pods, ReplicaOptions options = {"goodput"}) {
    workloads.end_ranks_together("urgent");
    add_job(urgent(pods));
    serve(std::move(options));
    for (const char* name : {"one", "two", "three", "four"}) add_job({name, 1});
    run(10);
  }
  std::size_t running_backlog() {
    std::size_t pods = 0;
    for (const char* name : {"one", "two", "three", "four"}) pods += running(name).size();
    return pods;
  }
  /// All ranks crash, and the Job creates no pod for that time.
  void crash_for(std::int64_t seconds) {
    workloads.limit_pods("urgent", 0);
    workloads.crash("urgent");
    run(seconds);
    workloads.limit_pods("urgent", INT64_MAX);
  }
  void expect_one_admission(std::size_t pods) {
    EXPECT_THAT(running("urgent"), SizeIs(pods));
    const std::string all = events("urgent");
    EXPECT_EQ(all.find("Admitted:"), all.rfind("Admitted:")) << all;
  }
};

TEST_F(Restart, TheGangKeepsItsNodesLongerThanBindTimeout) {
  train_beside_backlog(4);
  crash_for(500);
  EXPECT_EQ(running_backlog(), 0U);
  run(10);
  expect_one_admission(4);
}

TEST_F(Restart, KueuesProfileGivesTheNodesBackAfterBindTimeout) {
  train_beside_backlog(4, {"kueue-0.19"});
  crash_for(150);
  EXPECT_EQ(running_backlog(), 4U);
}

TEST_F(Restart, TheGangKeepsItsHealthyNodesAndStartsWhole) {
  train_beside_backlog(4);
  controllers.set_gpus("r-0", 0);
  run(200);
  fail_over({"goodput"});
  run(200);
  EXPECT_THAT(running("urgent"), IsEmpty());
  EXPECT_THAT(says("urgent"), StartsWith("Admitted NodeHealth"));
  EXPECT_EQ(running_backlog(), 0U);
  controllers.set_gpus("r-0", 4);
  run(10);
  expect_one_admission(4);
}

TEST_F(Restart, ANodeThatStaysAwayEndsTheAdmissionWithoutABackoff) {
  train_beside_backlog(4);
  controllers.set_gpus("r-0", 0);
  run(590);
  EXPECT_EQ(running_backlog(), 0U);
  run(30);
  EXPECT_EQ(running_backlog(), 3U);
  EXPECT_THAT(events("urgent"), HasSubstr("NodeFailures"));
  controllers.set_gpus("r-0", 4);
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Restart, TheGangDoesNotWaitForADrainedNode) {
  train_beside_backlog(4);
  controllers.drain("r-0");
  run(30);
  EXPECT_EQ(running_backlog(), 3U);
}

TEST_F(Restart, TheGangPreemptsForTheSpare) {
  train_beside_backlog(3);
  run(3600);
  controllers.set_gpus("r-0", 0);
  run(30);
  expect_one_admission(3);
}

TEST_F(Restart, TheGangMovesToAFreeRackAtOnce) {
  workloads.end_ranks_together("urgent");
  add_job(urgent(4));
  serve();
  add_rack("s", 4);
  controllers.set_gpus("r-0", 0);
  run(10);
  EXPECT_THAT(nodes("urgent"), ElementsAre("s-0", "s-1", "s-2", "s-3"));
  expect_one_admission(4);
}

TEST_F(Restart, TheGangPreemptsInAnotherRackIfItsOwnHasNoSpare) {
  train_beside_backlog(4);
  add_rack("s", 4);
  run(3600);
  controllers.set_gpus("r-0", 0);
  run(40);
  EXPECT_THAT(nodes("urgent"), ElementsAre("s-0", "s-1", "s-2", "s-3"));
  EXPECT_EQ(running_backlog(), 3U);
  expect_one_admission(4);
}

TEST_F(Restart, TheGangIsQueuedAgainIfAnotherFlavorHasRoom) {
  add_rack("s", 4, "other");
  Json flavor = named("other");
  flavor["spec"] = {{"topologyName", "racks"}, {"nodeLabels", {{"pool", "other"}}}};
  server.put("resourceflavors", flavor);
  Json queue = server.get("clusterqueues", "a");
  Json& flavors = queue["spec"]["resourceGroups"][0]["flavors"];
  flavors.push_back(flavors[0]);
  flavors[1]["name"] = "other";
  server.put("clusterqueues", queue);
  workloads.end_ranks_together("urgent");
  add_job(urgent(4));
  serve();
  controllers.set_gpus("r-0", 0);
  run(15);
  EXPECT_THAT(nodes("urgent"), ElementsAre("s-0", "s-1", "s-2", "s-3"));
}

TEST_F(Restart, RestartsShareOneMaxWaitEvenAcrossAFailover) {
  train_beside_backlog(4);
  crash_for(400);
  run(60);
  fail_over({"goodput"});
  workloads.limit_pods("urgent", 0);
  workloads.crash("urgent");
  run(190);
  EXPECT_EQ(running_backlog(), 0U);
  run(20);
  EXPECT_EQ(running_backlog(), 4U);
  EXPECT_THAT(events("urgent"), HasSubstr("its restarts have taken too long"));
  EXPECT_EQ(number(gang_status("urgent"), {"requeueState", "count"}), 1);
}

TEST_F(Restart, TheGangKeepsItsNodesIfTheLastLeaderHasNotWrittenItsGang) {
  train_beside_backlog(4);
  refuse({"update", "gangs/job-urgent"}, 500);
  fail_over({"goodput"});
  replicas.back().terminate();
  allow_all();
  workloads.crash("urgent");
  run(1);
  serve({"goodput"});
  run(20);
  expect_one_admission(4);
}

TEST_F(Restart, TheLateWriteOfADeposedLeaderDoesNotOverbookTheQuota) {
  add_queue("a", 8);
  add_job({"first", 2});
  serve();
  Json late = server.all("gangs").begin()->second;
  ASSERT_EQ(late["status"]["requeueState"]["progress"]["ran"], true);
  workloads.limit_pods("first", 0);
  set_active("first", false);
  run(10);
  fail_over();
  for (const char* node : {"r-0", "r-1"})
    server.patch("nodes", node, {{"spec", {{"unschedulable", true}}}});
  add_job({"second", 2});
  run(10);
  replicas.back().terminate();
  run(1);
  for (const char* node : {"r-0", "r-1"})
    server.patch("nodes", node, {{"spec", {{"unschedulable", nullptr}}}});
  server.put("gangs", late);
  workloads.patch("first", {{"spec", {{"suspend", false}}}});
  workloads.limit_pods("first", INT64_MAX);
  serve();
  run(20);
  EXPECT_THAT(running("second"), SizeIs(2));
  EXPECT_THAT(says("first"), StartsWith("Waiting Quota"));
}

/// Of the first two ranks of the Job "train", one loses its GPUs, and the other keeps running while
/// its Node is deleted. A second rack has room for both.
struct RestartBesideDeletedNode : Restart {
  void lose_both_nodes() {
    add_rack("s", 2);
    failed = node(pod("train", 0));
    survivor = pod("train", 1);
    deleted = server.get("nodes", node(survivor));
    controllers.set_orphan_delay(40 * kSecond);
    controllers.set_gpus(failed, 0);
    run(5);
    server.erase("nodes", name_of(deleted));
  }
  void bring_both_back() {
    server.put("nodes", deleted);
    run(10);
    controllers.set_gpus(failed, kGpusPerNode);
    run(10);
  }

  std::string failed, survivor;
  Json deleted;
};

TEST_F(RestartBesideDeletedNode, TheGangStaysInOneRackIfTheNodeRegistersAgain) {
  add_job({"train", 2});
  add_job({"rest", 2});
  serve();
  lose_both_nodes();
  run(10);
  bring_both_back();
  EXPECT_THAT(nodes("train"), testing::UnorderedElementsAre(failed, name_of(deleted)));
  EXPECT_THAT(running("train"), Contains(survivor));
}

TEST_F(RestartBesideDeletedNode, ASliceStaysInOneRackIfTheNodeRegistersAgain) {
  Json job = job_manifest({"train", 4});
  job["spec"]["template"]["metadata"]["annotations"] = {
      {"kueue.x-k8s.io/podset-slice-required-topology", kRackLabel}, {kSliceAnnotation, "2"}};
  server.put("jobs", job);
  serve();
  lose_both_nodes();
  run(20);
  EXPECT_THAT(says("train"), HasSubstr("waits until a pod on a deleted node is gone"));
  bring_both_back();
  EXPECT_THAT(nodes("train"), ElementsAre("r-0", "r-1", "r-2", "r-3"));
  EXPECT_THAT(running("train"), Contains(survivor));
}

TEST_F(Restart, RunningWholeForMaxWaitRenewsTheTimeWithoutAWrite) {
  train_beside_backlog(4);
  crash_for(400);
  run(100);
  const std::int64_t writes = network.workload_writes;
  run(520);
  EXPECT_EQ(network.workload_writes, writes);
  crash_for(400);
  run(10);
  expect_one_admission(4);
}

TEST_F(Restart, RunningWithoutARankEndsTheAdmission) {
  add_job(urgent(4));
  serve({"goodput"});
  run(5);
  crash_for(400);
  run(10);
  workloads.limit_pods("urgent", 3);
  server.delete_pod(pod("urgent", 0));
  run(700);
  EXPECT_THAT(events("urgent"), HasSubstr("fewer pods than its minimum for too long"));
}

TEST_F(Restart, AGangThatShrinksWithoutPodsDoesNotPreemptToGrowAgain) {
  JobSpec elastic = urgent(3);
  elastic.minimum = 1;
  add_job(elastic);
  serve({"hasty"});
  add_job({"low", 1});
  run(10);
  const auto pods = running("low");
  const std::string lost = node(pod("urgent", 2));
  workloads.limit_pods("urgent", 0);
  workloads.crash("urgent");
  run(3);
  controllers.reboot(lost, 100 * kSecond);
  run(20);
  EXPECT_EQ(running("low"), pods);
}

TEST_F(Restart, AJobThatHasFailedFreesItsNodesAtOnce) {
  train_beside_backlog(4);
  workloads.limit_pods("urgent", 0);
  workloads.crash("urgent");
  workloads.fail_job("urgent");
  run(5);
  EXPECT_EQ(running_backlog(), 4U);
}

TEST_F(Restart, AJobWhosePodsTakeTurnsIsNoCrashLoop) {
  add_job({.name = "sweep", .pods = 1, .more_completions = 400});
  serve({"hasty"});
  for (int i = 0; i < 300; ++i) {
    workloads.finish_job("sweep");
    run(2);
  }
  EXPECT_THAT(events("sweep"), Not(HasSubstr("BindTimeout")));
}

}  // namespace
}  // namespace tessera::simulation
