// SPDX-License-Identifier: Apache-2.0
// Tessera takes over from Kueue or KAI, and does kube-scheduler's part for a native PodGroup.
#include "tests/server/simulation/checks/cluster_fixture.h"
#include "tests/server/simulation/kueue.h"

namespace tessera::simulation {
namespace {

struct Predecessors : ClusterFixture {
  /// The Job's pods are created on the hosts r-2, r-1 and r-0, in the order of their ranks.
  void start_by_predecessor(const Json& job, const std::function<void(Json&)>& mark) {
    workloads.inject("old", [this, mark](Json& pod) {
      if (!replicas.empty()) return;
      pod["spec"].erase("schedulingGates");
      pod["spec"]["nodeName"] = "r-" + std::to_string(2 - index_of(pod));
      mark(pod);
    });
    server.put("jobs", job);
    run(5);
  }

  void expect_adoption(const ReplicaOptions& options) {
    const std::set<std::string> pods = running("old");
    serve(options);
    run(20);
    EXPECT_EQ(running("old"), pods);
    EXPECT_EQ(says("old"), "Admitted : ");
    EXPECT_THAT(says("next"), StartsWith("Waiting Quota"));
    EXPECT_THAT(events("next"), Not(HasSubstr("Admitted")));
    const std::string kept = pod("old", 1);
    server.delete_pod(pod("old", 0));
    run(20);
    EXPECT_EQ(node(pod("old", 0)), "r-2");
    EXPECT_EQ(pod("old", 1), kept);
  }
};

TEST_F(Predecessors, AJobOfKueueKeepsItsQuotaAndANewPodPassesKueuesGate) {
  add_rack("s", 2);
  Json job = job_manifest({"old", 3, Way::kSuspend});
  job["spec"]["suspend"] = false;
  Json& own = job["spec"]["template"];
  own["metadata"]["annotations"]["kueue.x-k8s.io/workload"] = "job-old";
  own["spec"]["schedulingGates"][0]["name"] = "kueue.x-k8s.io/topology";
  start_by_predecessor(job, [](Json& pod) {
    pod["spec"]["nodeSelector"]["kubernetes.io/hostname"] = pod["spec"]["nodeName"];
  });
  add_job({"next", 2, Way::kSuspend});
  server.install("workloads");
  ReplicaOptions options;
  options.settings.suspended_jobs = config::SuspendedJobs::kManage;
  expect_adoption(options);
}

TEST_F(Predecessors, AJobOfKaiIsAdoptedWithoutThePodGroupThatItsPodsName) {
  add_rack("s", 2);
  const auto of_kai = [](const JobSpec& spec) {
    Json job = job_manifest(spec);
    job["spec"]["template"]["spec"]["schedulerName"] = "kai-scheduler";
    return job;
  };
  start_by_predecessor(of_kai({"old", 3, Way::kBind}), [](Json& pod) {
    pod["metadata"]["annotations"]["pod-group-name"] =
        "pg-old-0a1b2c3d-0000-4000-8000-0123456789ab";
  });
  server.put("jobs", of_kai({"next", 2, Way::kBind}));
  ReplicaOptions options;
  options.settings.scheduler_name = "kai-scheduler";
  expect_adoption(options);
}

TEST_F(Predecessors, APodThatAsksForAPartOfAGpuIsInvalid) {
  serve();
  for (const char* key : {"gpu-fraction", "gpu-memory"}) {
    Json pod = pod_manifest({key, 1, Way::kBind, "a", 0});
    pod["metadata"]["annotations"][key] = "0.5";
    server.put("pods", pod);
    run(5);
    EXPECT_THAT(says(key), AllOf(StartsWith("Waiting Invalid"), HasSubstr(key)));
  }
}

TEST_F(Predecessors, ALabeledJobThatWasNotSuspendedGetsOneWarning) {
  serve();
  Json job = job_manifest({"loose", 1, Way::kSuspend});
  job["spec"]["suspend"] = false;
  server.put("jobs", job);
  add_job({"queued", 1, Way::kSuspend});
  run(60);
  EXPECT_THAT(events("loose"), testing::MatchesRegex("NotSuspended: [^\n]*\n"));
  EXPECT_THAT(events("queued"), Not(HasSubstr("NotSuspended")));
}

struct NativeGroup : ClusterFixture {
  NativeGroup() {
    server.install("podgroups");
    Json group = named("group");
    group["metadata"]["labels"][kQueueLabel] = "a";
    group["spec"]["schedulingPolicy"]["gang"]["minCount"] = 2;
    server.put("podgroups", group);
  }
  void add_member(const std::string& name, Way way) {
    Json pod = pod_manifest({name, 1, way});
    pod["spec"]["schedulingGroup"]["podGroupName"] = "group";
    server.put("pods", pod);
  }
};

TEST_F(NativeGroup, ItsConditionIsSetWhenTesseraHasBoundItsPods) {
  serve();
  add_member("one", Way::kBind);
  run(5);
  EXPECT_FALSE(is_true(server.get("podgroups", "group"), "PodGroupInitiallyScheduled"));
  add_member("two", Way::kBind);
  run(5);
  EXPECT_THAT(running("two"), SizeIs(1));
  EXPECT_TRUE(is_true(server.get("podgroups", "group"), "PodGroupInitiallyScheduled"));
}

TEST_F(NativeGroup, WithTheDisruptionModeAllItLosesNoSinglePod) {
  server.patch("podgroups", "group", {{"spec", {{"disruptionMode", {{"all", Json::object()}}}}}});
  serve();
  for (const char* name : {"one", "two", "three", "four"}) add_member(name, Way::kGate);
  run(10);
  ASSERT_THAT(running("four"), SizeIs(1));
  add_job(urgent(1));
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(1));
  for (const char* name : {"one", "two", "three", "four"}) EXPECT_THAT(running(name), IsEmpty());
}

TEST_F(NativeGroup, AJobShrinksToItsMinCountUnlessItsDisruptionModeIsAll) {
  serve();
  for (const bool whole : {false, true}) {
    const std::string name = whole ? "whole" : "elastic";
    Json job = job_manifest({name, 4});
    job["spec"]["scheduling"]["schedulingPolicy"]["gang"]["minCount"] = 2;
    if (whole) job["spec"]["scheduling"]["disruptionMode"]["all"] = Json::object();
    server.put("jobs", job);
    run(20);
    ASSERT_THAT(running(name), SizeIs(4));
    const std::string first = pod(name, 0);
    add_job(urgent(1));
    run(60);
    EXPECT_THAT(running("urgent"), SizeIs(1));
    EXPECT_EQ(pod(name, 0) == first, !whole);
    for (const std::string& each : {name, std::string("urgent")}) server.erase("jobs", each);
    run(60);
  }
}

TEST_F(NativeGroup, TheBindTimeoutStartsWhenTheMinimumIsReleased) {
  for (const auto& [name, node] : server.all("nodes")) controllers.set_unbindable(name, true);
  refuse({"patch", "pods/two", "schedulingGates"}, 500);
  workloads.stop_controller("one");
  for (const char* name : {"one", "two"}) add_member(name, Way::kGate);
  serve();
  run(300);
  EXPECT_THAT(events("group"), Not(HasSubstr("BindTimeout")));
  EXPECT_NE(node("one"), "");
}

}  // namespace
}  // namespace tessera::simulation
