// SPDX-License-Identifier: Apache-2.0
// Hard constraints are honored, or refused before the admission.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using Constraints = ClusterFixture;

constexpr const char* kHostLabel = "kubernetes.io/hostname";

/// Returns a pod of one GPU with a required term about the pods of `app`.
Json pod_with_term(const std::string& name, const char* field, const std::string& app,
                   const char* key) {
  Json pod = pod_manifest({.name = name, .gpus = 1});
  pod["spec"]["affinity"][field]["requiredDuringSchedulingIgnoredDuringExecution"][0] = {
      {"topologyKey", key}, {"labelSelector", {{"matchLabels", {{"app", app}}}}}};
  return pod;
}

TEST_F(Constraints, ASuspendedPreemptorEvictsOnlyInTheZoneOfItsVolume) {
  add_rack("s", 4);
  add_queue("a", 32);
  add_job({"old", 4});
  serve();
  add_job({"young", 4});
  run(5);
  const auto spared = running("young");
  JobSpec job = urgent(4, Way::kSuspend);
  job.claim = "data";
  add_job(job);
  run(30);
  EXPECT_EQ(says("urgent"), "Waiting Invalid: spec.volumes: the volume claim data does not exist");
  add_volume("data", "zone", "r");
  run(30);
  EXPECT_THAT(nodes("urgent"), Contains("r-0"));
  EXPECT_EQ(running("young"), spared);
}

TEST_F(Constraints, EachPodOfAStatefulSetGoesToItsLocalVolume) {
  add_rack("s", 5);
  for (const auto& [claim, host] :
       {std::pair("data-db-0", "s-2"), {"data-db-1", "s-1"}, {"data-db-2", "s-0"}})
    add_volume(claim, kHostLabel, host);
  workloads.inject("db", [](Json& made) {
    made["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"] = "data-" + name_of(made);
  });
  add_stateful_set({"db", 3});
  serve();
  run(5);
  EXPECT_EQ(node("db-0") + node("db-1") + node("db-2"), "s-2s-1s-0");
}

TEST_F(Constraints, AClaimThatWaitsForItsFirstConsumerIsAdmittedWhereItsClassAllows) {
  add_rack("s", 5);
  Json claim = named("data"), late = named("late");
  claim["spec"]["storageClassName"] = "late";
  server.put("persistentvolumeclaims", claim);
  add_job({.name = "train", .claim = "data"});
  serve();
  EXPECT_THAT(says("train"), HasSubstr("is not bound"));
  late["volumeBindingMode"] = "WaitForFirstConsumer";
  late["allowedTopologies"][0]["matchLabelExpressions"][0] = {{"key", "zone"},
                                                              {"values", Json::array({"s"})}};
  server.put("storageclasses", late);
  run(5);
  EXPECT_THAT(nodes("train"), ElementsAre("s-0"));
}

TEST_F(Constraints, AntiAffinityCountsInBothDirectionsEvenInOneInstant) {
  add_rack("s", 1);
  for (const char* name : {"cache", "web"})
    server.put("pods", pod_manifest({name, 1, Way::kBind, "a", 1}));
  server.put("pods", pod_with_term("loner", "podAntiAffinity", "cache", "zone"));
  server.put("pods", pod_with_term("shy", "podAntiAffinity", "web", kHostLabel));
  serve();
  for (const char* name : {"cache", "web", "loner", "shy"}) ASSERT_THAT(running(name), SizeIs(1));
  EXPECT_NE(node("loner")[0], node("cache")[0]);
  EXPECT_NE(node("shy"), node("web"));
}

TEST_F(Constraints, APodStartsWhenThePodThatItAvoidsHasEnded) {
  server.put("pods", pod_manifest({"cache"}));
  serve();
  server.put("pods", pod_with_term("loner", "podAntiAffinity", "cache", "zone"));
  run(5);
  EXPECT_THAT(says("loner"), StartsWith("Waiting"));
  workloads.finish_pod("cache");
  run(2);
  EXPECT_THAT(running("loner"), SizeIs(1));
}

TEST_F(Constraints, AffinityWaitsForThePodThatItSelects) {
  server.put("pods", pod_with_term("follower", "podAffinity", "cache", kHostLabel));
  serve();
  EXPECT_THAT(says("follower"), StartsWith("Waiting Invalid: spec.affinity.podAffinity"));
  Json cache = pod_manifest({"cache", 1, Way::kSuspend, "", 0});
  cache["spec"]["nodeName"] = "r-2";
  server.put("pods", cache);
  run(2);
  EXPECT_EQ(node("follower"), "r-2");
}

TEST_F(Constraints, SpreadIsHonoredOverHostsAndRefusedOverZones) {
  for (const auto& [name, key] : {std::pair("hosts", kHostLabel), {"zones", "zone"}}) {
    Json job = job_manifest({name, 3, Way::kSuspend, "a", 1});
    job["spec"]["template"]["spec"]["topologySpreadConstraints"][0] = {
        {"maxSkew", 1},
        {"topologyKey", key},
        {"whenUnsatisfiable", "DoNotSchedule"},
        {"labelSelector", {{"matchLabels", {{"app", name}}}}}};
    server.put("jobs", job);
  }
  serve();
  fail_over();
  EXPECT_THAT(nodes("hosts"), ElementsAre("r-0", "r-1", "r-2"));
  EXPECT_THAT(says("zones"), StartsWith("Waiting Invalid: spec.topologySpreadConstraints"));
}

TEST_F(Constraints, ASuspendedJobGetsTheTolerationThatAdmissionAdds) {
  for (const char* name : {"r-0", "r-1", "r-2"})
    server.patch(
        "nodes", name,
        {{"spec", {{"taints", Json::array({{{"key", kGpu}, {"effect", "NoSchedule"}}})}}}});
  workloads.inject("train", tolerate_gpu_nodes);
  add_job({"train", 2, Way::kSuspend});
  serve();
  EXPECT_THAT(running("train"), SizeIs(2)) << says("train");
}

TEST_F(Constraints, AJobWithoutPodsKeepsTheNodesThatItsPodsTolerated) {
  controllers.taint_gpu_nodes();
  workloads.inject("train", tolerate_gpu_nodes);
  add_job({"train", 2});
  serve();
  const Json admission = gang_status("train")["admission"];
  ASSERT_THAT(running("train"), SizeIs(2));
  workloads.limit_pods("train", 0);
  for (const std::string& name : running("train")) server.delete_pod(name);
  run(15);
  fail_over();
  EXPECT_EQ(gang_status("train")["admission"], admission) << says("train");
}

TEST_F(Constraints, AJobBehindOneOfItsShapeGetsItsTolerationToo) {
  add_queue("a", 4);
  add_job({"running", 1});
  serve();
  controllers.taint_gpu_nodes();
  workloads.inject("second", tolerate_gpu_nodes);
  workloads.limit_pods("first", 0);
  for (const char* name : {"first", "second"}) {
    add_job({name, 1, Way::kSuspend});
    run(2);
  }
  workloads.finish_job("running");
  run(10);
  EXPECT_THAT(running("second"), SizeIs(1)) << says("second");
}

TEST_F(Constraints, APreemptorEvictsOnlyWhereAllItsSelectorsHold) {
  add_job({"low", 4});
  serve();
  const auto pods = running("low");
  workloads.inject("urgent", [](Json& made) {
    if (index_of(made) == 1) made["spec"]["nodeSelector"]["zone"] = "other";
  });
  server.put("priorityclasses", {{"metadata", {{"name", "later"}}}, {"value", 0}});
  add_job({"urgent", 2, Way::kGate, "a", kGpusPerNode, "later"});
  run(5);
  server.patch("priorityclasses", "later", {{"value", 1000}});
  run(60);
  EXPECT_EQ(running("low"), pods);
}

TEST_F(Constraints, APreemptorWhosePodsCannotShareARackStopsEvicting) {
  add_rack("s", 4);
  add_job({.name = "low", .pods = 4});
  serve();
  workloads.inject("urgent", [](Json& made) {
    made["spec"]["nodeSelector"]["zone"] = index_of(made) == 0 ? "r" : "s";
  });
  add_job(urgent(2));
  run(60);
  const auto pods = running("low");
  EXPECT_THAT(pods, SizeIs(4));
  run(900);
  EXPECT_EQ(running("low"), pods);
  EXPECT_THAT(running("urgent"), IsEmpty());
}

TEST_F(Constraints, AGangGrowsByWhatItsNewPodRequests) {
  add_queue("a", 5);
  add_stateful_set({"db", 1});
  serve();
  workloads.limit_pods("db", 1);
  workloads.resize("db", 2);
  run(5);
  workloads.inject(
      "db", [](Json& made) { made["spec"]["containers"][0]["resources"]["limits"][kGpu] = "1"; });
  workloads.limit_pods("db", 2);
  run(5);
  EXPECT_THAT(running("db"), SizeIs(2)) << says("db");
}

TEST_F(Constraints, TheZoneLabelOfAVolumeCounts) {
  constexpr const char* kZone = "topology.kubernetes.io/zone";
  for (const char* name : {"r-0", "r-1", "r-2", "r-3"})
    server.patch("nodes", name, {{"metadata", {{"labels", {{kZone, name}}}}}});
  add_volume("data", "zone", "r");
  server.patch("persistentvolumes", "data",
               {{"metadata", {{"labels", {{kZone, "r-1__r-3"}}}}}, {"spec", nullptr}});
  add_job({.name = "train", .pods = 2, .claim = "data"});
  serve();
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-3"));
}

TEST_F(Constraints, AClaimForOnePodIsNotShared) {
  add_volume("data", "zone", "r");
  server.patch("persistentvolumeclaims", "data",
               {{"spec", {{"accessModes", Json::array({"ReadWriteOncePod"})}}}});
  add_job({.name = "pair", .pods = 2, .claim = "data"});
  add_job({.name = "first", .claim = "data"});
  serve();
  EXPECT_THAT(says("pair"), AllOf(StartsWith("Waiting Invalid"), HasSubstr("several pods")));
  add_job({.name = "second", .way = Way::kSuspend, .claim = "data"});
  run(5);
  EXPECT_THAT(says("second"), HasSubstr("ReadWriteOncePod, and pod " + pod("first", 0)));
  server.delete_pod(pod("first", 0));
  server.erase("jobs", "second");
  fail_over();
  run(15);
  EXPECT_THAT(running("first"), SizeIs(1));
  add_job({.name = "third", .claim = "data"});
  run(5);
  EXPECT_THAT(says("third"), StartsWith("Waiting Invalid"));
  workloads.finish_job("first");
  run(5);
  EXPECT_THAT(running("third"), SizeIs(1));
}

TEST_F(Constraints, APreemptorWithAnotherGateEvictsOnlyWhenThatIsRemoved) {
  add_job({"low", 4});
  serve();
  for (const Way way : {Way::kGate, Way::kSuspend}) {
    const auto spared = running("low");
    Json job = job_manifest(urgent(2, way));
    job["spec"]["template"]["spec"]["schedulingGates"].push_back({{"name", "example.com/data"}});
    server.put("jobs", job);
    run(30);
    EXPECT_THAT(running("low"), AllOf(SizeIs(4), spared));
    EXPECT_THAT(says("urgent"), AllOf(StartsWith("Waiting Gated"), HasSubstr("example.com/data")));
    for (const std::string& name : workloads.pods_of("urgent"))
      server.patch(
          "pods", name,
          {{"spec", {{"schedulingGates", Json::array({{{"name", "tessera.dev/gang"}}})}}}});
    run(30);
    EXPECT_THAT(running("urgent"), SizeIs(2));
    server.erase("jobs", "urgent");
    run(30);
  }
}

}  // namespace
}  // namespace tessera::simulation
