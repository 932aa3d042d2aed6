// SPDX-License-Identifier: Apache-2.0
// A Job and the PodGroup of scheduling.k8s.io that it names are one gang.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct JobWithGroup : ClusterFixture {
  JobWithGroup() { server.install("podgroups"); }

  void add_group(std::int64_t least, const std::string& queue = "") {
    Json group = named("group");
    if (!queue.empty()) group["metadata"]["labels"][kQueueLabel] = queue;
    group["spec"]["schedulingPolicy"]["gang"]["minCount"] = least;
    server.put("podgroups", group);
  }
  static Json member(const JobSpec& spec) {
    Json job = job_manifest(spec);
    job["spec"]["template"]["spec"]["schedulingGroup"]["podGroupName"] = "group";
    return job;
  }
};

TEST_F(JobWithGroup, ItPreemptsAndStartsWithTheQueueOfTheJob) {
  add_job({"old", 4});
  serve();
  add_group(4);
  server.put("jobs", member(urgent(4, Way::kSuspend)));
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(4));
  EXPECT_TRUE(gang_status("group").is_null());
  EXPECT_THAT(events("urgent"), Not(HasSubstr("ManifestWarning")));
}

TEST_F(JobWithGroup, ItWaitsForItsGroupAndForAMinimumThatItCanMeet) {
  serve();
  server.put("jobs", member({"train", 2}));
  run(10);
  EXPECT_THAT(says("train"), HasSubstr("PodGroup group, which does not exist yet"));
  add_group(3);
  run(10);
  EXPECT_THAT(says("train"), HasSubstr("whose minCount is 3 while the job has 2 pods"));
  add_group(2);
  run(10);
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(JobWithGroup, AJobWithoutAQueueOrLevelTakesNoNodesBeforeItsPodsExist) {
  add_job({"old", 4});
  add_group(2, "a");
  serve();
  Json job = member({.name = "train", .pods = 2, .queue = "", .priority_class = "high"});
  job["spec"]["template"]["metadata"].erase("annotations");
  workloads.limit_pods("train", 0);
  server.put("jobs", job);
  run(30);
  EXPECT_TRUE(gang_status("train").is_null());
  EXPECT_THAT(running("old"), SizeIs(4));
}

TEST_F(JobWithGroup, RunningPodsStayWhenTheGangPassesBetweenJobAndGroup) {
  add_group(2);
  server.put("jobs", member({"first", 2}));
  serve();
  run(10);
  const std::set<std::string> pods = running("first");
  ASSERT_THAT(pods, SizeIs(2));
  Json second = member({"second", 1});
  second["spec"]["completionMode"] = "NonIndexed";  // The pods of a shared group have no ranks.
  server.put("jobs", second);
  run(60);
  EXPECT_EQ(running("first"), pods);
  EXPECT_THAT(running("second"), SizeIs(1));
  EXPECT_EQ(text(gang_status("group"), {"queue"}), "a");
  replicas.back().terminate();
  server.erase("jobs", "second");
  run(60);
  serve();
  run(60);
  EXPECT_EQ(running("first"), pods);
  EXPECT_EQ(says("first"), "Admitted : ");
}

struct KueuesDefaults : ClusterFixture {
  KueuesDefaults() { server.install("workloadpriorityclasses"); }

  void add_default_class() {
    Json usual = named("default");
    usual["value"] = 500;
    server.put("workloadpriorityclasses", usual);
  }
  void expect_that_no_equal_job_preempts() {
    const std::set<std::string> pods = running("old");
    ASSERT_THAT(pods, SizeIs(4));
    add_job({"new", 4});
    run(60);
    EXPECT_EQ(running("old"), pods);
  }
};

TEST_F(KueuesDefaults, AGangThatWasAdmittedWithoutTheDefaultClassGetsItAtATakeover) {
  add_job({"old", 4});
  serve().terminate();
  add_default_class();
  serve();
  expect_that_no_equal_job_preempts();
}

TEST_F(KueuesDefaults, ARunningGangGetsANewDefaultClass) {
  add_job({"old", 4});
  serve();
  add_default_class();
  run(5);
  expect_that_no_equal_job_preempts();
}

TEST_F(KueuesDefaults, TheDefaultQueueTakesAGatedJobAndResumesNoJobWithoutALabel) {
  serve();
  add_job({"gated", 1, Way::kGate, ""});
  add_job({"paused", 1, Way::kSuspend, ""});
  run(10);
  EXPECT_THAT(says("gated"), StartsWith("Waiting QueueMissing"));
  add_queue("default", 16);
  run(10);
  EXPECT_THAT(running("gated"), SizeIs(1));
  EXPECT_EQ(field(server.get("jobs", "paused"), {"spec", "suspend"}), true);
  EXPECT_TRUE(gang_status("paused").is_null());
}

}  // namespace
}  // namespace tessera::simulation
