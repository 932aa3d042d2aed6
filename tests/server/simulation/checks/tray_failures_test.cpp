// SPDX-License-Identifier: Apache-2.0
// Trays fail as real ones do, and controllers wait (docs/guide/node-failures.md).
#include "tests/server/simulation/tray_failures.h"

#include "tests/server/simulation/autoscaler.h"
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using Trays = TrayFailures;

class EveryTrayFailure : public testing::TestWithParam<std::tuple<int, int, int>> {};

TEST_P(EveryTrayFailure, LeavesTheJobItsRacks) {
  const auto [kind, room, harm] = GetParam();
  Cluster cluster;
  ReplicaOptions options;
  Trays trays(cluster, {Trays::Kind(kind), Trays::Room(room), Trays::Right::kReclaims, true, true},
              options);
  cluster.start(options);
  trays.start();
  const bool fits_nowhere =
      Trays::Room(room) == Trays::Room::kNone && Trays::Harm(harm) == Trays::Harm::kDrain;
  const std::string fault = trays.fail_and_recover(Trays::Harm(harm));
  EXPECT_EQ(fault.substr(0, fault.find(':')), fits_nowhere ? "the job has lost its racks" : "")
      << fault;
  EXPECT_EQ(cluster.checker.violation(), "");
}

INSTANTIATE_TEST_SUITE_P(KindRoomHarm, EveryTrayFailure,
                         testing::Combine(testing::Range(0, 4), testing::Range(0, 3),
                                          testing::Range(0, 6)));

struct DeadTray : testing::Test, Cluster {
  void TearDown() override { EXPECT_EQ(checker.violation(), ""); }

  void train(
      const Trays::Site& site, const std::function<void(ReplicaOptions&)>& change = [](auto&) {}) {
    trays.emplace(*this, site, options);
    change(options);
    start(options);
    trays->start();
  }
  void fail_over() {
    replicas.back().terminate();
    start(options);
    run(5);
  }
  /// Returns the name of a pod that terminates on the node, or an empty text.
  std::string stuck_on(const std::string& node) {
    for (const auto& [name, pod] : server.all("pods")) {
      if (text(pod, {"spec", "nodeName"}) == node && is_terminating(pod)) return name;
    }
    return {};
  }
  static void without_force(ReplicaOptions& options) {
    options.settings.force_delete_stuck_pods = false;
  }
  bool is_in_repair() { return field(gang_status("train"), {"lostNode"}) == true; }

  ReplicaOptions options;
  std::optional<Trays> trays;
};

TEST_F(DeadTray, ItsPodIsForcedAMinuteAfterItsGracePeriodWithOneEvent) {
  train({Trays::Kind::kJobSet});
  const std::string node = trays->harm(Trays::Harm::kDeath);
  while (stuck_on(node).empty()) run(1);
  const std::string pod = stuck_on(node);
  run(65);
  EXPECT_EQ(stuck_on(node), pod);
  run(10);
  EXPECT_EQ(stuck_on(node), "");
  EXPECT_EQ(
      events(pod),
      "ForcefullyDeleted: the pod is deleted by force, as its annotation allows, because node " +
          node + " is unreachable a minute after its grace period\n");
}

TEST_F(DeadTray, ANewLeaderDeletesThePodThatTheOldOneHasFailed) {
  train({Trays::Kind::kJobSet});
  network.intercept = [](const Request& request) {
    return request.verb == "delete" ? std::optional(Answer{503, "", "down"}) : std::nullopt;
  };
  const std::string node = trays->harm(Trays::Harm::kDeath);
  while (stuck_on(node).empty()) run(1);
  Json ended = server.get("pods", stuck_on(node));
  ended["metadata"]["name"] = "ended";
  ended["metadata"].erase("ownerReferences");
  ended["status"]["phase"] = "Failed";
  server.put("pods", ended);
  run(100);
  ASSERT_FALSE(server.get("pods", "ended").is_null());
  network.intercept = nullptr;
  fail_over();
  EXPECT_TRUE(server.get("pods", "ended").is_null());
}

TEST_F(DeadTray, NoPodIsForcedWithoutItsAnnotationOrOfAnotherScheduler) {
  train({Trays::Kind::kJobSet});
  const std::string node = trays->harm(Trays::Harm::kDeath);
  Json foreign = named("foreign");
  foreign["metadata"]["annotations"][kForceAnnotation] = "true";
  foreign["spec"] = {{"nodeName", node}, {"containers", Json::array({{{"name", "main"}}})}};
  foreign["status"]["phase"] = "Running";
  server.put("pods", foreign);
  for (const std::string& pod : running("train"))
    server.patch("pods", pod, {{"metadata", {{"annotations", {{kForceAnnotation, nullptr}}}}}});
  run(300);
  EXPECT_TRUE(is_terminating(server.get("pods", "foreign")));
  EXPECT_FALSE(has_ended(server.get("pods", "foreign")));
  server.erase("pods", "foreign");
  EXPECT_THAT(stuck_on(node), StartsWith("train"));
}

TEST_F(DeadTray, NoPodIsForcedOnANodeThatAnswers) {
  train({Trays::Kind::kJobSet});
  const std::string pod = *running("train").begin();
  run(5);
  controllers.delay_next_step(pod, 500 * kSecond);
  server.delete_pod(pod);
  run(300);
  EXPECT_FALSE(server.get("pods", pod).is_null());
}

TEST_F(DeadTray, NoPodIsForcedOnANodeThatIsOnlyNotReady) {
  train({Trays::Kind::kJobSet});
  const std::string node = trays->harm(Trays::Harm::kDeath);
  while (stuck_on(node).empty()) run(1);
  const std::string pod = stuck_on(node);
  Json taints = field(server.get("nodes", node), {"spec", "taints"});
  for (Json& each : taints) {
    if (each["key"] == "node.kubernetes.io/unreachable")
      each["key"] = "node.kubernetes.io/not-ready";
  }
  server.patch("nodes", node, {{"spec", {{"taints", taints}}}});
  run(300);
  EXPECT_EQ(stuck_on(node), pod);
  EXPECT_EQ(events(pod), "");
}

TEST_F(DeadTray, WithoutTheSettingTheAnnotationGetsOneWarning) {
  train({Trays::Kind::kJobSet}, without_force);
  const std::string all = events("train");
  EXPECT_THAT(all, HasSubstr("has no effect, because kubernetes.forceDeleteStuckPods is off"));
  EXPECT_EQ(all.find("ManifestWarning"), all.rfind("ManifestWarning"));
}

TEST_F(DeadTray, AGangThatLosesItsAdmissionStaysInRepairAndHasNoPatience) {
  train({Trays::Kind::kJobSet}, without_force);
  workloads.finish_job("small0");
  workloads.finish_job("small1");
  const std::string node = trays->harm(Trays::Harm::kDeath);
  run(700);
  EXPECT_THAT(events("train"), AllOf(HasSubstr("NodeFailures: "), Not(HasSubstr("BindTimeout"))));
  for (int i = 0; i < 9; ++i) add_job({"late" + std::to_string(i), 1, Way::kGate, "b"});
  run(3600);
  fail_over();
  EXPECT_TRUE(is_in_repair());
  EXPECT_EQ(text(gang_status("train"), {"phase"}), "Waiting");
  server.erase("pods", stuck_on(node));
  run(40);
  EXPECT_THAT(running("train"), SizeIs(Trays::kRanks));
  EXPECT_FALSE(is_in_repair());
}

TEST_F(DeadTray, AConditionCountsOnlyIfTheSettingListsIt) {
  train({Trays::Kind::kJobSet},
        [](ReplicaOptions& own) { own.settings.unhealthy_node_conditions[0].status = "Unknown"; });
  EXPECT_THAT(trays->fail_and_recover(Trays::Harm::kCondition), HasSubstr("is on the broken tray"));
}

TEST_F(DeadTray, APodThatSelectsOtherNodesIsNoNodeFailure) {
  train({Trays::Kind::kJobSet, Trays::Room::kSpare, Trays::Right::kDisplaces});
  workloads.inject("train-worker-0",
                   [](Json& pod) { pod["spec"]["nodeSelector"]["model"] = "gb300"; });
  workloads.crash("train");
  run(30);
  EXPECT_THAT(events("train"), HasSubstr("Withdrawn: its pods cannot use its nodes"));
  EXPECT_FALSE(is_in_repair());
}

TEST_F(DeadTray, ARestartWithInitializersOnHealthyNodesIsNoRepair) {
  train({Trays::Kind::kJobSetWithInitializers, Trays::Room::kSpare, Trays::Right::kDisplaces, true,
         true});
  workloads.crash("train");
  run(60);
  EXPECT_THAT(running("train"), SizeIs(Trays::kRanks));
  EXPECT_THAT(network.log, Not(HasSubstr("lostNode")));
}

/// A new rank is released to a tray, which is cordoned before kube-scheduler has bound the rank.
struct UnboundRank : DeadTray {
  void cordon_its_tray(const Json& change_of_job_set) {
    train({Trays::Kind::kJobForEachSlice});
    server.patch("jobsets", "train", change_of_job_set);
    const std::string tray = node_of(server.get("pods", *running("train").begin()));
    controllers.set_unbindable(tray, true);
    controllers.fail_pods(tray);
    run(30);
    server.patch("nodes", tray, {{"spec", {{"unschedulable", true}}}});
    run(150);
  }
};

TEST_F(UnboundRank, CostsAJobSetOneRestartAndNotItsRacks) {
  cordon_its_tray({{"status", {{"restarts", 999}, {"restartsCountTowardsMax", 999}}}});
  EXPECT_THAT(running("train"), SizeIs(Trays::kRanks));
  EXPECT_THAT(events("train"), Not(HasSubstr("BindTimeout")));
}

struct UnboundRankThatWouldFail : UnboundRank, testing::WithParamInterface<const char*> {};

TEST_P(UnboundRankThatWouldFail, IsNotEvictedAndItsJobSetIsSuspended) {
  cordon_its_tray(Json::parse(GetParam()));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
  EXPECT_THAT(events("train"), HasSubstr("BindTimeout"));
}

INSTANTIATE_TEST_SUITE_P(
    JobSets, UnboundRankThatWouldFail,
    testing::Values(
        R"({"spec": {"failurePolicy": null}})",
        R"({"spec": {"failurePolicy": {"rules": [{"name": "fail", "action": "FailJobSet"}]}}})",
        R"({"status": {"restarts": 1000, "restartsCountTowardsMax": 1000}})",
        R"({"status": {"currentInPlaceRestartAttempt": 1000}})",
        R"({"status": {"restarts": 998, "restartsCountTowardsMax": 998, "replicatedJobsStatus": [
             {"jobRestarts": [1, 1], "jobRestartsCountTowardsMax": [1, 1]}]}})"));

TEST_F(DeadTray, AnInitializerThatReturnsWhileNobodyLeadsGetsItsSlot) {
  train({Trays::Kind::kJobSetWithInitializers, Trays::Room::kOtherRack, Trays::Right::kReclaims,
         true, true});
  trays->harm(Trays::Harm::kDrain);
  run(3);
  replicas.back().terminate();
  run(40);
  start(options);
  run(120);
  EXPECT_THAT(running("train"), SizeIs(Trays::kRanks));
  EXPECT_THAT(events("train"), Not(HasSubstr("NodeFailures")));
}

struct InRepair : ClusterFixture {
  /// The Job "urgent" has a real backoff, and "low" waits for its nodes.
  void train(std::int64_t pods, ReplicaOptions options = {"goodput"}) {
    workloads.enforce_backoff_limits();
    workloads.back_off_after_failures("urgent", Workloads::Pace::kReal);
    Json job = job_manifest(urgent(pods));
    job["spec"]["backoffLimit"] = 1000;
    server.put("jobs", job);
    serve(std::move(options));
    add_job({"low", 4});
    run(10);
  }
  /// The queue can also order nodes of the flavor "cloud".
  void add_cloud(Autoscaler& autoscaler) {
    autoscaler.respond = [] { return Autoscaler::Response::kIgnored; };
    autoscaler.add_check_to("a");
    Json flavor = named("cloud"), queue = server.get("clusterqueues", "a");
    flavor["spec"] = {{"topologyName", "racks"}, {"nodeLabels", {{"pool", "cloud"}}}};
    server.put("resourceflavors", flavor);
    Json& flavors = queue["spec"]["resourceGroups"][0]["flavors"];
    flavors.push_back(flavors[0]);
    flavors[1]["name"] = "cloud";
    queue["spec"]["admissionChecksStrategy"]["admissionChecks"][0]["onFlavors"] = {"cloud"};
    server.put("clusterqueues", queue);
  }
  static ReplicaOptions ordering() {
    ReplicaOptions options{"goodput"};
    options.settings.provisions = true;
    return options;
  }
};

TEST_F(InRepair, ACrashLoopGivesItsNodesBackWhenItsBackoffsHaveAddedUp) {
  train(4);
  for (const std::int64_t backoff : {80, 600}) {
    workloads.crash("urgent");
    run(backoff / 2);
    fail_over({"goodput"});
    run(backoff / 2 + 5);
    ASSERT_THAT(running("urgent"), SizeIs(4));
  }
  EXPECT_THAT(events("urgent"), Not(HasSubstr("BindTimeout")));
  workloads.crash("urgent");
  run(20);
  EXPECT_THAT(running("low"), SizeIs(4));
}

TEST_F(InRepair, RunningWholeForMaxWaitRenewsTheTimeForBackoffs) {
  train(4);
  for (int crashes = 0; crashes < 4; ++crashes) {
    workloads.crash("urgent");
    run(1220);
  }
  EXPECT_THAT(running("urgent"), SizeIs(4));
  EXPECT_THAT(events("urgent"), Not(HasSubstr("BindTimeout")));
}

TEST_F(InRepair, TheBackoffOfOneRankDoesNotCostTheOthersTheirNodes) {
  train(4, {"hasty"});
  workloads.crash("urgent");
  run(200);
  const std::string survivor = pod("urgent", 1);
  controllers.set_gpus(node(pod("urgent", 0)), 0);
  run(180);
  EXPECT_THAT(running("urgent"), Contains(survivor));
  run(40);
  EXPECT_THAT(events("urgent"), HasSubstr("NodeFailures"));
}

TEST_F(InRepair, AGangThatHasNeverRunIsNotInRepair) {
  workloads.limit_pods("urgent", 0);
  train(4);
  controllers.reboot("r-0", 100 * kSecond);
  run(10);
  EXPECT_THAT(events("urgent"), HasSubstr("NodeFailures"));
  EXPECT_FALSE(gang_status("urgent").contains("lostNode"));
}

TEST_F(InRepair, ARestartPreemptsBeforeItOrdersNodes) {
  Autoscaler autoscaler(*this);
  add_cloud(autoscaler);
  workloads.end_ranks_together("urgent");
  add_job(urgent(3));
  serve(ordering());
  add_job({"low", 1});
  run(10);
  controllers.set_gpus(node(pod("urgent", 0)), 0);
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(3));
  EXPECT_FALSE(gang_status("urgent").contains("provisioning"));
}

TEST_F(InRepair, AnEvictedGangPreemptsBeforeItOrdersNodes) {
  Autoscaler autoscaler(*this);
  add_queue("a", 32);
  add_cloud(autoscaler);
  add_job(urgent(4));
  serve(ordering());
  add_rack("s", 4);
  add_job({"low", 4});
  run(10);
  controllers.drain("r-0");
  run(60);
  EXPECT_THAT(events("urgent"), HasSubstr("NodeFailures"));
  EXPECT_THAT(nodes("urgent"), ElementsAre("s-0", "s-1", "s-2", "s-3"));
  EXPECT_FALSE(gang_status("urgent").contains("provisioning"));
}

TEST_F(InRepair, ARestartOrdersNodesIfItCanGetNoOthers) {
  Autoscaler autoscaler(*this);
  add_cloud(autoscaler);
  workloads.end_ranks_together("urgent");
  add_job(urgent(4));
  serve(ordering());
  run(5);
  controllers.set_gpus("r-0", 0);
  run(20);
  EXPECT_EQ(number(gang_status("urgent"), {"provisioning", "attempt"}), 1);
}

/// The queue is at its nominal quota, and the other one could reclaim the rack from a borrower.
TEST_F(InRepair, AnEndingPodWhoseSlotHasMovedDoesNotMakeItsQueueBorrow) {
  add_queue("a", 12, true);
  add_queue("b", 20, true);
  add_job(urgent(3));
  serve();
  server.put("nodes", node_manifest("r-4", "r"));
  run(20);
  const std::string lost = pod("urgent", 0), survivor = pod("urgent", 1);
  const Json taints = Json::array({{{"key", "example.com/xid"}, {"effect", "NoExecute"}}});
  controllers.delay_next_step(lost, 15 * kSecond);
  server.patch("nodes", node(lost), {{"spec", {{"taints", taints}}}});
  server.delete_pod(lost);
  run(2);
  add_job({"wide", 4, Way::kGate, "b"});
  run(60);
  EXPECT_THAT(running("urgent"), AllOf(SizeIs(3), Contains(survivor)));
}

}  // namespace
}  // namespace tessera::simulation
