// SPDX-License-Identifier: Apache-2.0
// The devices, sidecars and launchers that vendors' recipes have.
#include "tests/server/simulation/adapters.h"
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct ClaimedDevices : ClusterFixture {
  ClaimedDevices() { adapters.add_template("four", "rdma", 4); }

  void add_claiming_job(JobSpec spec, const std::string& from_template = "four") {
    spec.gpus = 0;
    Json job = job_manifest(spec);
    Adapters::claim(job["spec"]["template"], from_template);
    server.put("jobs", job);
    run(25);
  }

  Adapters adapters{*this};
};

TEST_F(ClaimedDevices, AGangWaitsForATrayThatLacksAnAdapter) {
  adapters.publish("r-2", 3);
  serve();
  add_claiming_job({"train", 4});
  EXPECT_THAT(says("train"), AllOf(StartsWith("Waiting"), HasSubstr("TopologyFit")));
  adapters.publish("r-2", 4);
  run(10);
  EXPECT_THAT(running("train"), SizeIs(4));
}

TEST_F(ClaimedDevices, ASelectorOutsideTheSubsetReachesTheJobAsOneEvent) {
  serve();
  add_claiming_job({"train", 1}, "late");
  Json late = named("late");
  late["spec"] = server.get("resourceclaimtemplates", "nic")["spec"];
  late["spec"]["spec"]["devices"]["requests"][0]["exactly"]["selectors"][0]["cel"]["expression"] =
      "1 + 1 == 2";
  server.put("resourceclaimtemplates", late);
  run(20);
  fail_over();
  run(20);
  const std::string all = events("train");
  EXPECT_THAT(all, HasSubstr("ManifestWarning: not honoured: a CEL term outside"));
  EXPECT_EQ(all.find("a CEL term"), all.rfind("a CEL term")) << all;
}

TEST_F(ClaimedDevices, APodWaitsForItsBindingConditionsAsLongAsKubeScheduler) {
  for (int i = 0; i < 4; ++i) controllers.set_unbindable("r-" + std::to_string(i), true);
  serve();
  add_claiming_job({"train", 1});
  const std::string name = *workloads.pods_of("train").begin();
  Json status;
  status["reservedFor"][0] = {{"resource", "pods"}, {"name", name}};
  status["allocation"]["devices"]["results"][0] = {{"request", "r"},
                                                   {"driver", "dra.net"},
                                                   {"pool", node(name)},
                                                   {"device", "d0"},
                                                   {"bindingConditions", {"Attached"}}};
  server.patch("resourceclaims", name, {{"status", status}});
  run(600);
  EXPECT_THAT(events("train"), Not(HasSubstr("BindTimeout")));
  run(120);
  EXPECT_THAT(events("train"), HasSubstr("BindTimeout"));
}

TEST_F(ClaimedDevices, AnAdapterInTwoClassesDoesNotMakeItsQueueBorrow) {
  add_queue("a", 16, true);
  add_queue("b", 16, true);
  serve();
  Json train = job_manifest({"train", 4});
  Adapters::claim(train["spec"]["template"], "nic");
  server.put("jobs", train);
  run(25);
  add_job({.name = "other", .queue = "b"});
  run(25);
  const std::set<std::string> before = running("train");
  ASSERT_THAT(before, SizeIs(4));
  server.delete_pod(*before.begin());
  run(60);
  EXPECT_THAT(running("train"), SizeIs(4));
  EXPECT_THAT(events("train"), Not(HasSubstr("Preempted")));
}

TEST_F(ClaimedDevices, APodThatRestartsInPlaceGetsANodeThatDeclaresIt) {
  serve();
  server.patch("nodes", "r-2",
               {{"status", {{"declaredFeatures", {"RestartAllContainersOnContainerExits"}}}}});
  run(5);
  Json job = job_manifest({"train", 1});
  job["spec"]["template"]["spec"]["containers"][0]["restartPolicyRules"][0]["action"] =
      "RestartAllContainers";
  server.put("jobs", job);
  run(10);
  EXPECT_THAT(nodes("train"), ElementsAre("r-2"));
}

TEST_F(ClaimedDevices, ContainersAskForThemByTheImplicitNameOfTheirClass) {
  for (const char* name : {"r-0", "r-1", "r-3"}) adapters.publish(name, 3);
  serve();
  Json job = job_manifest({"train", 1});
  job["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]
     ["deviceclass.resource.kubernetes.io/nic"] = "4";
  server.put("jobs", job);
  run(10);
  EXPECT_THAT(nodes("train"), ElementsAre("r-2"));
}

TEST_F(ClaimedDevices, ASuccessorLeavesATrayThatHasLostAnAdapter) {
  serve();
  add_claiming_job({"train", 3});
  adapters.publish("r-0", 3);
  run(10);
  EXPECT_THAT(nodes("train"), ElementsAre("r-0", "r-1", "r-2"));
  server.delete_pod(pod("train", 0));
  run(25);
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-2", "r-3"));
}

TEST_F(ClaimedDevices, AllocationsCountInOtherClassesAndAreFreedByAPreemption) {
  server.erase("resourceclaimtemplates", "nic");
  serve();
  add_claiming_job({"train", 4});
  adapters.add_template("nic", "nic", 1);
  add_claiming_job({"other", 1}, "nic");
  fail_over();
  EXPECT_THAT(says("other"), StartsWith("Waiting"));
  add_claiming_job(urgent(1), "nic");
  EXPECT_THAT(running("urgent"), SizeIs(1));
}

TEST_F(ClaimedDevices, AReplacedTemplateFreesNoGpuQuota) {
  for (const char* name : {"r-0", "r-1", "r-2", "r-3"}) adapters.publish(name, 4, "gpu.nvidia.com");
  add_queue("a", 10);
  serve();
  add_claiming_job({"first", 2});
  add_claiming_job({"second", 1});
  adapters.add_template("four", "rdma", 1);
  run(30);
  fail_over();
  EXPECT_THAT(running("first"), SizeIs(2));
  EXPECT_THAT(says("second"), StartsWith("Waiting Quota"));
}

TEST_F(ClaimedDevices, WithoutDeviceClassesTheyAreNotCounted) {
  refuse({"deviceclasses"}, 403);
  serve();
  run(10);
  add_claiming_job({"train", 1});
  EXPECT_THAT(running("train"), SizeIs(1));
  EXPECT_THAT(events("train"), HasSubstr("device class rdma"));
}

struct VendorQueues : ClusterFixture, testing::WithParamInterface<const char*> {
  void add_launcher() {
    Json job = job_manifest({"launcher"});
    job["spec"]["template"]["metadata"].erase("annotations");
    job["spec"]["template"]["spec"]["containers"][0].erase("resources");
    if (!server.get("nodes", "cpu-0").is_null())
      job["spec"]["template"]["spec"]["nodeSelector"]["pool"] = "cpu";
    server.put("jobs", job);
    serve({GetParam()});
  }
};
INSTANTIATE_TEST_SUITE_P(Profiles, VendorQueues, testing::Values("default", "kueue-0.19"));

TEST_P(VendorQueues, ASidecarNeedsRoomButNoQuotaUnlessItIsAGpu) {
  for (const char* name : {"r-2", "r-3"})
    server.patch(
        "nodes", name,
        {{"status", {{"allocatable", {{"ephemeral-storage", "1"}, {"amd.com/gpu", "1"}}}}}});
  for (const auto& [name, added] :
       {std::pair("train", "ephemeral-storage"), {"greedy", "amd.com/gpu"}}) {
    workloads.inject(name, [resource = added](Json& made) {
      made["spec"]["containers"].push_back(
          {{"name", "sidecar"}, {"resources", {{"limits", {{resource, "1"}}}}}});
    });
    add_job({name, 2, Way::kSuspend, "a", 1});
  }
  serve({GetParam()});
  run(30);
  fail_over({GetParam()});
  server.delete_pod(pod("train", 0));
  run(30);
  EXPECT_THAT(nodes("train"), ElementsAre("r-2", "r-3"));
  EXPECT_THAT(says("greedy"), HasSubstr("Waiting Quota"));
}

TEST_P(VendorQueues, APodWithoutRequestsMayLeaveAFlavorWithoutATopology) {
  server.patch("resourceflavors", "gpu", {{"spec", {{"topologyName", nullptr}}}});
  add_rack("cpu", 2);
  for (const char* name : {"cpu-0", "cpu-1"})
    server.patch("nodes", name, {{"metadata", {{"labels", {{"pool", "cpu"}}}}}});
  add_launcher();
  EXPECT_THAT(nodes("launcher"), ElementsAre("cpu-0"));
  fail_over({GetParam()});
  controllers.drain("cpu-0");
  run(30);
  EXPECT_THAT(nodes("launcher"), ElementsAre("cpu-1"));
}

TEST_P(VendorQueues, APodWithoutRequestsTakesAFlavorWithATopologyExceptAsKueue) {
  add_launcher();
  EXPECT_THAT(running("launcher"), SizeIs(std::string(GetParam()) == "default" ? 1 : 0));
}

}  // namespace
}  // namespace tessera::simulation
