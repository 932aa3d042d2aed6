// SPDX-License-Identifier: Apache-2.0
// A running PodGroup follows its subgroups and its pods.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

/// The racks r and s have four nodes each, and a replica needs three.
struct ScalingTree : ClusterFixture {
  ScalingTree() {
    add_rack("s", 4);
    add_queue("a", 32);
    tree.decoders = 2;
    tree.reuses_names = false;
    serve();
  }
  void scale(const std::set<std::string>& names) {
    tree.scale_to(names);
    run(25);
  }
  std::set<std::string> members(const std::string& start = "") {
    std::set<std::string> pods = running("serve");
    std::erase_if(pods,
                  [&](const std::string& name) { return !name.starts_with("serve-" + start); });
    return pods;
  }
  std::size_t slots() { return hosts_in(gang_status("serve")["admission"]).size(); }
  /// Returns "REASON MESSAGE" of each pod that waits.
  std::vector<std::string> conditions() {
    std::vector<std::string> all;
    for (const auto& [name, each] : server.all("pods")) {
      const Json& own = condition_of(each, "PodScheduled");
      if (node_of(each).empty())
        all.push_back(text(own, {"reason"}) + " " + text(own, {"message"}));
    }
    return all;
  }

  TreeService tree{loop, server, workloads};
};

TEST_F(ScalingTree, AnAddedReplicaTriesEachFlavor) {
  add_cpu_flavor();
  scale({"one"});
  scale({"one", "two"});
  EXPECT_THAT(members(), SizeIs(6));
  // The first flavor now has quota, and lacks only room.
  Json queue = server.get("clusterqueues", "a");
  queue["spec"]["resourceGroups"][0]["flavors"][0]["resources"][0]["nominalQuota"] = 100;
  server.put("clusterqueues", queue);
  scale({"one", "three"});
  EXPECT_THAT(members("three"), SizeIs(3));
}

TEST_F(ScalingTree, AnOptionalReplicaThatHasLostAPodStopsAfterTheGracePeriod) {
  tree.spec["stalenessGracePeriod"] = "30s";
  scale({"one", "two"});
  const std::set<std::string> first = members("one");
  tree.set_pods("two-decode", 1);
  run(28);
  EXPECT_THAT(members("two"), SizeIs(2));
  run(40);
  EXPECT_EQ(members(), first);
  EXPECT_EQ(slots(), 3U);
  tree.set_pods("two-decode", 2);
  run(25);
  EXPECT_THAT(members("two"), SizeIs(3));
}

TEST_F(ScalingTree, PreemptionHintsGetNoWarning) {
  scale({"one"});
  server.patch(
      "podgroups", "serve",
      {{"metadata",
        {{"annotations",
          {{"tessera.dev/max-patience", "0s"}, {"tessera.dev/checkpoint-interval", "1h"}}}}}});
  run(25);
  EXPECT_THAT(events("serve"), Not(HasSubstr("ManifestWarning")));
}

TEST_F(ScalingTree, ReplicasAreAddedExchangedAndRemovedWhileTheOthersRun) {
  scale({"one"});
  const std::set<std::string> first = members();
  scale({"one", "two"});
  EXPECT_THAT(members("two"), SizeIs(3));
  fail_over();
  scale({"one", "another"});
  EXPECT_THAT(members("another"), SizeIs(3));
  scale({"one"});
  add_job({"next", 4});
  run(10);
  EXPECT_THAT(running("next"), SizeIs(4));
  EXPECT_EQ(members(), first);
}

TEST_F(ScalingTree, ANewLeaderKeepsTheTaintedNodeOfASubgroupWithoutPods) {
  controllers.taint_gpu_nodes();
  workloads.inject("serve", tolerate_gpu_nodes);
  tree.spec["stalenessGracePeriod"] = "-1s";
  scale({"one"});
  const std::multiset<std::string> before = nodes("serve");
  const std::set<std::string> decoders = members("one-decode");
  tree.set_pods("one-prefill", 0);
  run(15);
  fail_over();
  EXPECT_EQ(open_slots(slots_of(gang_status("serve")["admission"])), 0);
  tree.set_pods("one-prefill", 1);
  run(10);
  EXPECT_EQ(nodes("serve"), before);
  EXPECT_THAT(members("one-decode"), AllOf(SizeIs(2), decoders));
}

TEST_F(ScalingTree, ItsOnlyReplicaCanBeExchanged) {
  scale({"one"});
  scale({"two"});
  EXPECT_THAT(members("two"), SizeIs(3));
  EXPECT_EQ(slots(), 3);
}

TEST_F(ScalingTree, ThePodsOfARemovedReplicaKeepRunningWhenItsSuccessorLosesANode) {
  scale({"one"});
  const std::set<std::string> first = members();
  add_job({"filler", 1});
  controllers.set_gpus("s-3", 0);
  tree.deletes_pods = false;
  tree.pod_spec.way = Way::kBind;
  refuse({"/binding"}, 500);
  scale({"two"});
  ASSERT_THAT(hosts_in(gang_status("serve")["admission"]), Contains("s-0"));
  controllers.set_gpus("s-0", 0);
  run(40);
  EXPECT_EQ(members(), first);
}

TEST_F(ScalingTree, ThePodsOfARemovedReplicaKeepRunningWhileItsSuccessorIsDenied) {
  scale({"one"});
  const std::set<std::string> first = members();
  tree.deletes_pods = false;
  tree.pod_spec.way = Way::kBind;
  refuse({"/binding"}, 422, "denied by a change freeze");
  scale({"two"});
  EXPECT_THAT(members(), AllOf(SizeIs(3), first));
  EXPECT_THAT(says("serve"), HasSubstr("change freeze"));
  network.intercept = nullptr;
  run(30);
  EXPECT_THAT(members("two"), SizeIs(3));
}

TEST_F(ScalingTree, ARequiredReplicaOutsideTheLevelOfTheRootWaitsAndSaysWhy) {
  tree.spec = {{"topologyConstraint", {{"requiredTopologyLevel", kRackLabel}}},
               {"stalenessGracePeriod", "10s"}};
  tree.pod_spec.way = Way::kBind;
  scale({"one"});
  const std::set<std::string> first = members();
  scale({"one", "two"});
  run(700);
  EXPECT_THAT(members(), AllOf(SizeIs(3), first));
  EXPECT_THAT(says("serve"), AllOf(StartsWith("Admitted Partial"), HasSubstr("no room")));
  EXPECT_THAT(conditions(),
              AllOf(SizeIs(3), testing::Each(StartsWith("Unschedulable TopologyFit"))));
  add_queue("a", 16);
  run(70);
  EXPECT_THAT(conditions(), testing::Each(StartsWith("Waiting Quota")));
}

TEST_F(ScalingTree, AReplicaPreemptsOnlyWhenAllItsPodsExist) {
  tree.spec["priorityClassName"] = "high";
  scale({"one"});
  add_job({"low", 4});
  run(10);
  tree.scale_to({"one", "two"});
  tree.set_pods("two-decode", 1);
  run(30);
  EXPECT_THAT(running("low"), SizeIs(4));
  EXPECT_THAT(conditions(), AllOf(SizeIs(2), testing::Each(HasSubstr("MinMembers"))));
  tree.set_pods("two-decode", 2);
  run(30);
  EXPECT_THAT(members("two"), SizeIs(3));
}

TEST_F(ScalingTree, AReplicaThatReturnsWithRunningPodsPreemptsNobody) {
  tree.spec["priorityClassName"] = "high";
  scale({"one"});
  add_job({"low", 4});
  tree.deletes_pods = false;
  tree.scale_to({"two"});
  for (const char* leaf : {"two-prefill", "two-decode"}) tree.set_pods(leaf, 0);
  run(10);
  ASSERT_THAT(running("low"), SizeIs(4));
  scale({"one"});
  EXPECT_EQ(slots(), 3U);
  EXPECT_THAT(events("low"), Not(HasSubstr("Preempted")));
}

TEST_F(ScalingTree, AReplicaThatReturnsAtOncePreemptsNobody) {
  tree.spec["priorityClassName"] = "high";
  scale({"one"});
  add_job({"low", 4});
  run(10);
  tree.deletes_pods = false;
  for (std::int64_t absence = 5; absence < 100; absence += 5) {
    tree.scale_to({"two"});
    for (const char* leaf : {"two-prefill", "two-decode"}) tree.set_pods(leaf, 0);
    loop.run_for(absence * kMillisecond);
    scale({"one"});
  }
  EXPECT_EQ(slots(), 3U);
  EXPECT_THAT(events("low"), Not(HasSubstr("Preempted")));
}

TEST_F(ScalingTree, AReplicaThatIsAddedWhileItsTopologyIsMissingStartsWhenThatReturns) {
  scale({"one"});
  const Json topology = server.get("topologies", "racks");
  Json other = named("other");
  other["spec"] = topology["spec"];
  server.put("topologies", other);
  server.erase("topologies", "racks");
  run(5);
  tree.scale_to({"one", "two"});
  run(10);
  ASSERT_THAT(members(), SizeIs(3));
  server.put("topologies", topology);
  run(10);
  EXPECT_THAT(members(), SizeIs(6));
}

TEST_F(ScalingTree, AnAddedReplicaThatIsRequiredGrowsAgainInPlaceOfALostSlot) {
  tree.spec = Json::object();
  scale({"one"});
  controllers.set_gpus("s-3", 0);
  controllers.set_unbindable("s-2", true);
  tree.scale_to({"one", "two"});
  run(10);
  ASSERT_THAT(members(), SizeIs(5));
  controllers.drain("s-2");
  run(120);
  EXPECT_EQ(slots(), 5U);
  EXPECT_THAT(conditions(), ElementsAre(HasSubstr("TopologyFit")));
  controllers.set_gpus("s-3", kGpusPerNode);
  run(10);
  EXPECT_THAT(members(), SizeIs(6));
}

TEST_F(ScalingTree, ASurplusPodKeepsItsSlotForTheBindTimeoutAlsoAfterAFailover) {
  scale({"one"});
  tree.set_pods("one-decode", 3);
  run(10);
  tree.set_pods("one-decode", 2);
  run(60);
  fail_over();
  EXPECT_EQ(slots(), 4);
  run(80);
  EXPECT_EQ(slots(), 3);
  EXPECT_EQ(says("serve"), "Admitted : ");
}

TEST_F(ScalingTree, BelowItsMinimumItIsEvictedAfterItsGracePeriodOrMaxWait) {
  for (const std::int64_t seconds : {600, 60}) {
    if (seconds == 60) tree.spec["stalenessGracePeriod"] = "1m";
    tree.set_pods("one-prefill", 1);
    scale({"one"});
    tree.set_pods("one-prefill", 0);
    run(seconds - 20);
    fail_over();
    EXPECT_THAT(members(), SizeIs(2));
    EXPECT_EQ(slots(), 3);
    run(50);
    EXPECT_THAT(members(), IsEmpty());
  }
  EXPECT_THAT(events("serve"), HasSubstr("fewer pods than its minimum for too long"));
}

TEST_F(ScalingTree, AnOptionalReplicaThatCannotBeCompletedGivesItsNodesBack) {
  scale({"one", "two"});
  for (const char* name : {"left", "right"}) add_job({name, 1});
  run(10);
  const std::set<std::string> kept = members("one");
  const std::string lost = *members("two").begin();
  controllers.set_gpus(node(lost), kGpusPerNode - 1);
  server.delete_pod(lost);
  run(60);
  EXPECT_EQ(members(), kept);
  EXPECT_EQ(slots(), 3);
}

TEST_F(ScalingTree, AnInvalidChangeStopsNothingAndIsReported) {
  scale({"one"});
  const std::set<std::string> first = members();
  scale({"one", "two"});
  EXPECT_THAT(events("serve"), Not(HasSubstr("ignores its changes")));
  tree.spec["stalenessGracePeriod"] = "soon";
  scale({"one", "two"});
  EXPECT_EQ(members("one"), first);
  EXPECT_THAT(events("serve"), AllOf(HasSubstr("ignores its changes"), HasSubstr("soon")));
}

TEST_F(ScalingTree, ANegativeGracePeriodNeverEnds) {
  tree.spec["stalenessGracePeriod"] = "-1s";
  scale({"one"});
  const std::set<std::string> decoders = members("one-decode");
  tree.set_pods("one-prefill", 0);
  run(900);
  EXPECT_EQ(members(), decoders);
  EXPECT_EQ(slots(), 2);
}

TEST_F(ScalingTree, APodThatHasSucceededFreesItsSlotAndCountsTowardsTheMinimum) {
  tree.spec["stalenessGracePeriod"] = "10s";
  scale({"one"});
  for (const char* leaf : {"one-prefill", "one-decode"})
    workloads.finish_pod(*members(leaf).begin());
  const std::set<std::string> last = members();
  run(5);
  EXPECT_EQ(slots(), 1);
  fail_over();
  run(200);
  EXPECT_EQ(members(), last);
  tree.set_pods("one-decode", 3);
  run(10);
  EXPECT_THAT(members(), SizeIs(2));
}

TEST_F(ScalingTree, APodOfAnUnknownSubgroupTakesNoEmptySlot) {
  scale({"one"});
  tree.set_pods("one-prefill", 0);
  Json stray = pod_manifest({"stray"});
  stray["metadata"]["annotations"]["pod-group-name"] = "serve";
  stray["metadata"]["labels"]["kai.scheduler/subgroup-name"] = "none";
  server.put("pods", stray);
  run(40);
  EXPECT_EQ(node("stray"), "");
  EXPECT_THAT(says("serve"), HasSubstr("stray waits, because it names no leaf"));
}

TEST_F(ScalingTree, ALeafWithPodsOfTwoSizesKeepsItsSlotsThroughAFailover) {
  scale({"one"});
  tree.pod_spec.gpus = 2;
  tree.set_pods("one-decode", 4);
  run(10);
  server.delete_pod(*members("one-decode").begin());
  run(30);
  const Json before = gang_status("serve")["admission"];
  fail_over();
  run(200);
  EXPECT_THAT(members(), SizeIs(5));
  EXPECT_EQ(gang_status("serve")["admission"], before);
}

}  // namespace
}  // namespace tessera::simulation
