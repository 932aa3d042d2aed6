// SPDX-License-Identifier: Apache-2.0
// Kinds that cannot be read, writes that cannot succeed, stale watches and newer fields.
#include <gmock/gmock.h>

#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using ApiFaults = ClusterFixture;

TEST_F(ApiFaults, AKindWhoseWebhookIsDownStopsNoOther) {
  Replica &leader = serve(), &standby = serve();
  refuse({"/jobsets"}, 500, "conversion webhook failed");
  leader.terminate();
  add_job({"train", 2});
  run(10);
  EXPECT_THAT(running("train"), SizeIs(2));
  EXPECT_THAT(standby.metrics(), HasSubstr(R"(unavailable{resource="jobsets.jobset.x-k8s.io"} 1)"));
  EXPECT_EQ(serve().status().trouble, "");
  allow_all();
  run(15);
  EXPECT_THAT(standby.metrics(), HasSubstr(R"(unavailable{resource="jobsets.jobset.x-k8s.io"} 0)"));
}

TEST_F(ApiFaults, TheGangsOfAnUnavailableKindKeepTheirQuota) {
  add_queue("a", 12);
  add_job({"train", 2});
  serve().terminate();
  const auto pods = running("train");
  refuse({"/jobs?"}, 500);
  serve();
  for (const char* name : {"fits", "waits"}) server.put("pods", pod_manifest({name}));
  run(30);
  EXPECT_THAT(running("fits"), SizeIs(1));
  EXPECT_EQ(gang_status("waits")["reason"], "Quota");
  allow_all();
  run(30);
  EXPECT_EQ(running("train"), pods);
  EXPECT_THAT(running("waits"), IsEmpty());
  workloads.finish_job("train");
  run(5);
  EXPECT_THAT(running("waits"), SizeIs(1));
}

TEST_F(ApiFaults, AGangWaitsWhileAPartOfItsQueueCannotBeRead) {
  const std::pair<std::string, std::string> cases[] = {{"queues?", "clusterqueues"},
                                                       {"localqueues", "localqueues"},
                                                       {"resourceflavors", "resourceflavors"},
                                                       {"topologies", "topologies"},
                                                       {"get /apis/kueue", "clusterqueues"}};
  for (const auto& [refused, kind] : cases) {
    SCOPED_TRACE(refused);
    refuse({refused, "/apis/kueue"}, 403);
    add_job({"train", 2});
    Replica& replica = serve();
    EXPECT_THAT(running("train"), IsEmpty());
    EXPECT_THAT(text(gang_status("train"), {"message"}), HasSubstr(kind + ".kueue.x-k8s.io"));
    allow_all();
    run(20);
    EXPECT_THAT(running("train"), SizeIs(2));
    replica.terminate();
    server.erase("jobs", "train");
    run(30);
  }
}

TEST_F(ApiFaults, AGroupThatFailsDiscoveryIsSkippedAndKeepsItsKnownObjects) {
  refuse({"get /apis/jobset"}, 503);
  add_job({"train", 2});
  EXPECT_EQ(serve().status().trouble, "");
  const auto pods = running("train");
  EXPECT_THAT(pods, SizeIs(2));
  refuse({"get /apis/batch/v1 "}, 503);
  run(400);
  EXPECT_EQ(running("train"), pods);
  EXPECT_EQ(gang_status("train")["phase"], "Admitted");
}

TEST_F(ApiFaults, AnAdmissionThatCannotBeRecordedGivesItsNodesBack) {
  serve();
  for (const Answer& answer : {Answer{403, "", "exceeded quota"},
                               Answer{500, "admission", "etcdserver: request is too large"}}) {
    const std::string job = "refused" + std::to_string(answer.code);
    refuse({"/gangs", job, answer.body}, answer.code, answer.message);
    add_job({job, 4, Way::kSuspend});
    run(30);
    add_job({"next", 4});
    run(10);
    EXPECT_THAT(running("next"), SizeIs(4));
    EXPECT_THAT(events(job), HasSubstr("Invalid: its Gang cannot be written: " + answer.message));
    EXPECT_THAT(events(job), Not(HasSubstr("MinMembers")));
    allow_all();
    server.erase("jobs", "next");
    run(120);
    EXPECT_THAT(running(job), SizeIs(4));
    server.erase("jobs", job);
  }
}

TEST_F(ApiFaults, AKindThatCannotBeWatchedIsListedAgain) {
  refuse({"watch", "/nodes"}, 403);
  serve();
  add_rack("large", 5);
  add_queue("a", 20);
  add_job({"train", 5});
  run(15);
  EXPECT_THAT(running("train"), SizeIs(5));
}

TEST_F(ApiFaults, ASilentWatchShowsInItsAgeAndEndsWithin45Seconds) {
  network.silent_watches = true;
  const Replica& replica = serve();
  add_job({"train", 2});
  run(25);
  EXPECT_THAT(replica.metrics(),
              testing::ContainsRegex(R"(watch_age_seconds.resource="pods". 2[89])"));
  run(17);
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(ApiFaults, AHealthyWatchCausesNoList) {
  serve();
  network.log.clear();
  run(600);
  EXPECT_EQ(network.log.find(" list "), std::string::npos);
}

TEST_F(ApiFaults, GpusThatOnlyAResourceSliceShowsCountForARelease) {
  server.patch("nodes", "r-0", {{"status", {{"allocatable", {{kGpu, nullptr}}}}}});
  Json slice = named("gpus");
  slice["spec"] = {{"nodeName", "r-0"}, {"driver", "gpu.nvidia.com"}, {"pool", {{"name", "r-0"}}}};
  for (const char* name : {"a", "b", "c", "d"})
    slice["spec"]["devices"].push_back(
        {{"name", name}, {"attributes", {{"type", {{"string", "gpu"}}}}}});
  server.put("resourceslices", slice);
  add_job({"train", 4});
  serve();
  EXPECT_THAT(running("train"), SizeIs(4));
}

TEST_F(ApiFaults, APodThatShrinksUsesItsOldRequestUntilItsStatusFollows) {
  for (const char* kind : {"clusterqueues", "localqueues"}) server.erase(kind, "a");
  for (const char* node : {"r-1", "r-2", "r-3"}) server.erase("nodes", node);
  const auto cores = [](const char* count) {
    return Json::array({{{"name", "main"}, {"resources", {{"requests", {{"cpu", count}}}}}}});
  };
  Json resized = named("resized"), large = pod_manifest({"large", 1, Way::kBind});
  resized["spec"] = {{"nodeName", "r-0"}, {"containers", cores("10")}};
  resized["status"]["containerStatuses"] = cores("140");
  large["spec"]["containers"] = cores("100");
  server.put("pods", resized);
  server.put("pods", large);
  serve();
  EXPECT_EQ(gang_status("large")["phase"], "Waiting");
  server.patch("pods", "resized", {{"status", {{"containerStatuses", cores("10")}}}});
  run(5);
  EXPECT_THAT(running("large"), SizeIs(1));
}

TEST_F(ApiFaults, AJobThatRunsInAnotherClusterIsLeftAlone) {
  for (const auto& [name, controller] : {std::pair("far", "kueue.x-k8s.io/multikueue"),
                                         std::pair("near", "kubernetes.io/job-controller")}) {
    Json job = job_manifest({name, 4, Way::kSuspend});
    job["spec"]["managedBy"] = controller;
    server.put("jobs", job);
  }
  serve();
  EXPECT_TRUE(gang_status("far").is_null());
  EXPECT_THAT(running("near"), SizeIs(4));
}

TEST_F(ApiFaults, AResumptionThatArrivesTwiceDoesNotMakeItsJobInvalid) {
  Json job = job_manifest({"train", 2, Way::kSuspend});
  job["metadata"]["annotations"]["tessera.dev/suspended"] = "true";
  server.put("jobs", job);
  network.intercept = [this](const Request& request) {
    if (request.verb == "patch") server.handle(request);
    return std::nullopt;
  };
  serve();
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(ApiFaults, AHoldThatIsLiftedAtOnceDoesNotStay) {
  add_job({"train", 2});
  serve();
  for (std::int64_t held = 0; held < 30; held += 3) {
    for (const bool active : {false, true}) {
      server.patch("gangs", server.all("gangs").begin()->first, {{"spec", {{"active", active}}}});
      loop.run_for(held * kMillisecond);
    }
    run(30);
    ASSERT_THAT(running("train"), SizeIs(2)) << held << " ms";
  }
}

TEST_F(ApiFaults, ALateReleaseToAReplacedNodeStaysWithinTheQuota) {
  add_queue("a", 4);
  serve();
  refuse({"/binding"}, 500);
  add_job({"train", 1, Way::kBind});
  run(2);
  const std::string pod = *workloads.pods_of("train").begin();
  refuse({"/pods/" + pod}, 500);
  server.patch("nodes", "r-0", {{"spec", {{"unschedulable", true}}}});
  run(2);
  const Json annotations{{"tessera.dev/gang", server.all("gangs").begin()->first},
                         {"tessera.dev/rank", "0"}};
  server.patch("pods", pod,
               {{"metadata", {{"annotations", annotations}}}, {"spec", {{"nodeName", "r-0"}}}});
  allow_all();
  server.patch("jobs", "train", {{"spec", {{"parallelism", 2}, {"completions", 2}}}});
  run(60);
  EXPECT_THAT(running("train"), SizeIs(1));
}

TEST_F(ApiFaults, ANewLeaderDoesNotTrustItsOldCopyOfAJob) {
  add_job({"train", 2, Way::kSuspend});
  Replica& leader = serve();
  refuse({"watch", "/jobs"}, 429);
  serve();
  refuse({"/jobs?"}, 500);
  server.patch("jobs", "train", {{"spec", {{"parallelism", 3}, {"completions", 3}}}});
  run(10);
  const auto pods = running("train");
  ASSERT_THAT(pods, SizeIs(3));
  leader.terminate();
  run(60);
  EXPECT_EQ(number(gang_status("train"), {"admission", "podSetAssignments", "count"}), 3);
  allow_all();
  run(30);
  EXPECT_EQ(running("train"), pods);
  EXPECT_EQ(gang_status("train")["term"], 2);
}

TEST_F(ApiFaults, TheJobsOfAnUnavailableJobSetKeepRunning) {
  Json job = job_manifest({"set-workers-0", 2}), set = named("set");
  set["metadata"]["labels"] = job["metadata"]["labels"];
  set["spec"]["replicatedJobs"][0] = {{"name", "workers"}, {"template", {{"spec", job["spec"]}}}};
  server.put("jobsets", set);
  job["metadata"]["ownerReferences"][0] = {{"apiVersion", "jobset.x-k8s.io/v1alpha2"},
                                           {"kind", "JobSet"},
                                           {"name", "set"},
                                           {"uid", server.get("jobsets", "set")["metadata"]["uid"]},
                                           {"controller", true}};
  job["spec"]["template"]["metadata"]["labels"] =
      job["metadata"]["labels"] = {{"jobset.sigs.k8s.io/replicatedjob-name", "workers"},
                                   {"jobset.sigs.k8s.io/job-index", "0"},
                                   {"app", "set-workers-0"}};
  server.put("jobs", job);
  serve().terminate();
  const auto pods = running("set-workers-0");
  ASSERT_THAT(pods, SizeIs(2));
  refuse({"/jobsets"}, 500);
  serve();
  server.delete_pod(*pods.begin());
  run(60);
  allow_all();
  run(30);
  EXPECT_THAT(running("set-workers-0"),
              testing::AllOf(SizeIs(2), testing::Contains(*pods.rbegin())));
}

TEST_F(ApiFaults, TheBookingOfAnUnavailableJobEndsWithALateWriteOfTheOldLeader) {
  add_job({"train", 4});
  serve().terminate();
  refuse({"/jobs?"}, 403);
  serve();
  workloads.finish_job("train");
  server.patch("gangs", server.all("gangs").begin()->first,
               {{"status", {{"phase", "Finished"}, {"admission", nullptr}}}});
  allow_all();
  add_job({"next", 4});
  run(30);
  EXPECT_THAT(running("next"), SizeIs(4));
}

TEST_F(ApiFaults, APodWaitsWhileItsClaimOrVolumeCannotBeListed) {
  add_volume("data", "kubernetes.io/hostname", "r-2");
  for (const std::string kind : {"persistentvolumeclaims", "persistentvolumes"}) {
    refuse({"/" + kind + "?"}, 500);
    add_job({.name = "train", .claim = "data"});
    Replica& replica = serve();
    run(30);
    EXPECT_THAT(says("train"), HasSubstr("data is not known while " + kind + " cannot be listed"));
    allow_all();
    run(20);
    EXPECT_THAT(nodes("train"), ElementsAre("r-2"));
    replica.terminate();
    server.erase("jobs", "train");
    run(30);
  }
}

}  // namespace
}  // namespace tessera::simulation
