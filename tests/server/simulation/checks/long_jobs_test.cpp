// SPDX-License-Identifier: Apache-2.0
// A large gang that has lost a node displaces smaller ones (docs/guide/long-jobs.md).
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct LongJobs : ClusterFixture {
  /// The Job "train" has queue a. Four Jobs of one pod and of its priority have queue b.
  void train_beside_backlog(std::int64_t pods) {
    add_queue("b", 16);
    add_job({"train", pods});
    serve(options);
    for (const char* name : kBacklog) add_job({name, 1, Way::kGate, "b"});
    run(10);
  }
  /// The Job needs the whole rack, so it is evicted, and the backlog takes the three other nodes.
  void lose_the_rack() {
    train_beside_backlog(4);
    controllers.drain("r-0");
    run(60);
    ASSERT_EQ(running_backlog(), 3U);
  }
  void uncordon() {
    server.patch("nodes", "r-0", {{"spec", {{"unschedulable", nullptr}}}});
    run(40);
  }
  std::size_t running_backlog() {
    std::size_t pods = 0;
    for (const char* name : kBacklog) pods += running(name).size();
    return pods;
  }
  bool is_recovering() { return field(gang_status("train"), {"recovering"}) == true; }

  static constexpr std::array kBacklog = {"one", "two", "three", "four"};
  ReplicaOptions options{.profile = "patient", .protected_gpus = 12};
};

TEST_F(LongJobs, AnOpenSlotDisplacesInAnotherQueueWhileTheOtherPodsRun) {
  train_beside_backlog(3);
  const std::string survivor = pod("train", 1);
  controllers.drain("r-0");
  run(30);
  EXPECT_THAT(running("train"), AllOf(SizeIs(3), Contains(survivor)));
  std::string all;
  for (const char* name : kBacklog) all += events(name);
  EXPECT_THAT(all, HasSubstr("evicted for job/train, which has lost a node"));
}

TEST_F(LongJobs, AGangThatStillHasItsMinimumDisplacesNobody) {
  options.protected_gpus = 8;
  add_queue("b", 16);
  add_job({.name = "train", .pods = 3, .minimum = 2});
  serve(options);
  add_job({"one", 1, Way::kGate, "b"});
  run(10);
  const std::set<std::string> bystander = running("one");
  controllers.drain("r-0");
  run(100);
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_THAT(running("one"), AllOf(SizeIs(1), bystander));
}

TEST_F(LongJobs, ASmallerGangDisplacesNobody) {
  options.protected_gpus = 13;
  train_beside_backlog(3);
  controllers.drain("r-0");
  run(100);
  EXPECT_THAT(running("train"), IsEmpty());
  EXPECT_FALSE(is_recovering());
}

TEST_F(LongJobs, RecoverySurvivesAFailoverAndEndsWhenTheGangRuns) {
  lose_the_rack();
  EXPECT_TRUE(is_recovering());
  EXPECT_THAT(says("train"),
              HasSubstr("It has lost a node, and may evict gangs with fewer than 12 GPUs."));
  fail_over(options);
  run(3600);
  uncordon();
  EXPECT_THAT(running("train"), SizeIs(4));
  EXPECT_FALSE(is_recovering());
}

TEST_F(LongJobs, AGangThatWasDeactivatedDoesNotRecover) {
  lose_the_rack();
  for (const bool active : {false, true}) {
    set_active("train", active);
    run(5);
  }
  uncordon();
  EXPECT_FALSE(is_recovering());
  EXPECT_THAT(running("train"), IsEmpty());
}

TEST_F(LongJobs, AJobThatItsUserSuspendsDoesNotRecover) {
  train_beside_backlog(4);
  workloads.stop_controller("train");
  controllers.set_gpus("r-0", 0);
  controllers.fail_pods("r-0");
  run(10);
  ASSERT_TRUE(is_recovering());
  workloads.patch("train", {{"spec", {{"suspend", true}}}});
  run(10);
  EXPECT_FALSE(is_recovering());
}

TEST_F(LongJobs, AJobThatIsEnlargedDoesNotRecover) {
  lose_the_rack();
  workloads.resize("train", 5);
  run(10);
  EXPECT_FALSE(is_recovering());
}

TEST_F(LongJobs, FinishedPodsDoNotCountForTheProtectedSize) {
  train_beside_backlog(3);
  workloads.finish_pod(pod("train", 1));
  run(10);
  controllers.drain(node(pod("train", 0)));
  run(100);
  ASSERT_EQ(field(gang_status("train"), {"lostNode"}), true);
  EXPECT_FALSE(is_recovering());
  EXPECT_THAT(says("train"), Not(HasSubstr("may evict")));
}

TEST_F(LongJobs, AResubmittedJobDoesNotRecover) {
  lose_the_rack();
  server.erase("jobs", "train");
  run(10);
  add_job({"train", 4});
  uncordon();
  EXPECT_FALSE(is_recovering());
  EXPECT_THAT(running("train"), IsEmpty());
}

TEST_F(LongJobs, ABorrowerDisplacesNoGangThatCouldReclaimFromIt) {
  for (const char* queue : {"a", "b"}) add_queue(queue, 8, true);
  add_job({"train", 3});
  serve(options);
  add_job({"one", 1, Way::kGate, "b"});
  run(10);
  const auto pods = running("one");
  controllers.set_gpus(node(pod("train", 0)), 0);
  run(30);
  EXPECT_THAT(running("one"), AllOf(SizeIs(1), pods));
  EXPECT_THAT(says("train"), StartsWith("Admitted NodeHealth"));
}

TEST_F(LongJobs, DisplacementGivesNoQuota) {
  lose_the_rack();
  add_queue("a", 12);
  uncordon();
  EXPECT_THAT(says("train"), StartsWith("Waiting Quota"));
  EXPECT_EQ(running_backlog(), 4U);
}

TEST_F(LongJobs, ADisruptionBudgetKeepsAVictim) {
  options.settings.reclaim_ignores_budgets = true;
  add_queue("b", 16);
  add_job({"train", 3});
  serve(options);
  add_stateful_set({"db", 1, Way::kGate, "b"});
  workloads.add_budget("db", 0);
  run(10);
  const std::set<std::string> pods = running("db");
  controllers.drain("r-0");
  run(300);
  EXPECT_THAT(running("db"), AllOf(SizeIs(1), pods));
  workloads.add_budget("db", 1);
  run(30);
  EXPECT_THAT(running("train"), SizeIs(3));
}

TEST_F(LongJobs, AHeldSpareWaitsForTheGangOnACordonedNode) {
  options = {.configuration =
                 std::string("topologies: [{name: racks, levels: [{label: ") + kRackLabel +
                 ", spares: 1, sparePolicy: Hold}, {label: kubernetes.io/hostname}]}]"};
  train_beside_backlog(3);
  server.patch("nodes", "r-0", {{"spec", {{"unschedulable", true}}}});
  run(60);
  EXPECT_EQ(running_backlog(), 0U);
  controllers.drain("r-0");
  run(30);
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-2", "r-3"));
}

TEST_F(LongJobs, APodThatAsksForMoreGivesNoRight) {
  options.protected_gpus = 8;
  add_queue("b", 16);
  add_stateful_set({"serve", 4, Way::kGate, "a", 2});
  serve(options);
  run(20);
  for (const char* name : {"one", "two"}) add_job({name, 1, Way::kGate, "b"});
  run(10);
  workloads.roll("serve", 4);
  run(200);
  EXPECT_THAT(events("one") + events("two"), Not(HasSubstr("evicted")));
  EXPECT_EQ(running_backlog(), 2U);
}

}  // namespace
}  // namespace tessera::simulation
