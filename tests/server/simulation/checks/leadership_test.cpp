// SPDX-License-Identifier: Apache-2.0
// A replica that cannot work does not lead.
#include <gmock/gmock.h>

#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using Leadership = ClusterFixture;

TEST_F(Leadership, ALeaderWithAFullDiskHandsOverAfterOneLeaseDuration) {
  Replica &leader = serve(), &standby = serve();
  EXPECT_EQ(standby.status().leader, "replica-0");
  leader.set_disk_full(true);
  add_job({"train", 2});
  run(14);
  EXPECT_EQ(holder(), "replica-0");
  EXPECT_EQ(leader.status().trouble, "the journal cannot be written");
  run(10);
  EXPECT_TRUE(standby.leads());
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(Leadership, ALoneReplicaCompetesOnlyWhileItCanWrite) {
  Replica& replica = serve({.disk_full = true});
  for (const char* job : {"first", "second"}) {
    replica.set_disk_full(true);
    add_job({job, 2});
    run(60);
    EXPECT_EQ(holder(), "");
    replica.set_disk_full(false);
    run(10);
    EXPECT_TRUE(replica.leads());
    EXPECT_THAT(running(job), SizeIs(2));
  }
}

TEST_F(Leadership, AResignedLeaderExitsIfAnotherHasLedMeanwhile) {
  Replica& first = serve();
  first.set_disk_full(true);
  add_job({"train", 2});
  run(30);
  first.process().pause(20 * kSecond, false);
  serve().terminate();
  first.set_disk_full(false);
  run(30);
  EXPECT_FALSE(first.process().alive());
}

TEST_F(Leadership, AReplicaThatCannotListAnEssentialKindDoesNotKeepTheLease) {
  for (const std::string kind : {"nodes", "pods", "gangs"}) {
    refuse({"list", kind}, 403);
    Replica& replica = serve();
    run(30);
    EXPECT_EQ(holder(), "") << kind;
    EXPECT_THAT(replica.status().trouble, testing::StartsWith(kind));
    allow_all();
    run(15);
    EXPECT_TRUE(replica.leads());
    EXPECT_EQ(replica.status().trouble, "");
    replica.terminate();
  }
}

TEST_F(Leadership, ALeaderThatCannotRenewStopsActingButStays) {
  Replica& leader = serve();
  refuse({"update", "/leases/"}, 500);
  run(16);
  EXPECT_THAT(leader.metrics(), HasSubstr("tessera_kubernetes_leader 0"));
  EXPECT_EQ(leader.status().trouble, "the Lease cannot be renewed");
  add_job({"train", 2});
  run(60);
  EXPECT_THAT(server.all("gangs"), IsEmpty());
  allow_all();
  run(5);
  EXPECT_THAT(leader.metrics(), HasSubstr("\ntessera_kubernetes_leader 1"));
  EXPECT_THAT(running("train"), SizeIs(2));
}

TEST_F(Leadership, AStandbyWaitsForTheDurationInTheLease) {
  ReplicaOptions slow, quick;
  slow.settings.lease_duration = 60 * kSecond;
  slow.settings.retry_period = 10 * kSecond;
  quick.settings.lease_duration = 3 * kSecond;
  Replica &leader = serve(slow), &standby = serve(quick);
  run(100);
  EXPECT_TRUE(leader.leads());
  leader.kill();
  run(45);
  EXPECT_FALSE(standby.leads());
  run(20);
  EXPECT_TRUE(standby.leads());
}

TEST_F(Leadership, AnObjectThatTheStoreHadNoRoomForIsSentAgain) {
  ReplicaOptions small;
  small.settings.max_total_bytes = 50'000;
  serve(small);
  for (const char* name : {"first", "second"}) {
    Json job = job_manifest({name, 1, Way::kSuspend});
    job["metadata"]["annotations"]["ballast"] = std::string(30'000, 'x');
    server.put("jobs", job);
    run(30);
  }
  const std::string told = events("second");
  EXPECT_THAT(told, testing::MatchesRegex("Invalid: [^\n]*\n"));
  EXPECT_THAT(running("second"), IsEmpty());
  server.erase("jobs", "first");
  run(15);
  EXPECT_THAT(running("second"), SizeIs(1));
}

TEST_F(Leadership, AnAdmissionAndEachBindingGetOneEventAcrossAFailover) {
  add_job({"train", 2, Way::kBind});
  serve().terminate();
  serve();
  EXPECT_THAT(events("train"),
              testing::MatchesRegex(
                  "Admitted: gang job-train-[^ ]* is admitted with 2 pods on 1 rack in queue a\n"));
  EXPECT_EQ(events("train-1-2"), "Scheduled: assigned ml/train-1-2 to r-1\n");
}

TEST_F(Leadership, EqualJobsThatWaitedForTheFirstLeaderAllGetAReason) {
  for (const char* name : {"one", "two"}) add_job({name, 5});
  serve();
  for (const char* name : {"one", "two"}) EXPECT_EQ(gang_status(name)["reason"], "Quota") << name;
}

TEST_F(Leadership, ANewLeaderListsPodsAgainIfTheOldOneAdmitsMeanwhile) {
  add_job({"train", 1});
  Replica &leader = serve(), &standby = serve();
  Json late = server.all("gangs").begin()->second;
  late["status"]["admission"]["podSetAssignments"][0]["resourceUsage"][kGpu] = "8";
  int lists_of_pods = 0;
  network.intercept = [&](const Request& request) -> std::optional<Answer> {
    if (request.verb == "list" && request.resource == "pods" && ++lists_of_pods == 1)
      loop.after(100 * kMillisecond, [&] { server.put("gangs", late); });
    if (request.verb != "list" || !request.resource.starts_with("jobsets")) return std::nullopt;
    return Answer{429};
  };
  leader.terminate();
  run(10);
  EXPECT_TRUE(standby.leads());
  EXPECT_EQ(lists_of_pods, 2);
  EXPECT_EQ(gang_status("train")["term"], 2);
}

TEST_F(Leadership, AFirstLeaderReadsOnlyOneListOfPodsToItsEnd) {
  server.set_page_size(1);
  for (int i = 0; i < 20; ++i) server.put("pods", pod_manifest({"web" + std::to_string(i)}));
  int pages = 0;
  network.intercept = [&](const Request& request) {
    pages += request.verb == "list" && request.resource == "pods" ? 1 : 0;
    return std::nullopt;
  };
  EXPECT_TRUE(serve().leads());
  EXPECT_THAT(pages, AllOf(testing::Ge(20), testing::Lt(30)));
}

/// The old leader has sent the releases of the Job "old", and they have not arrived yet.
struct LateReleases : ClusterFixture {
  LateReleases() {
    serve();
    network.intercept = [this](const Request& request) -> std::optional<Answer> {
      if (request.resource != "pods" || request.verb != "patch") return std::nullopt;
      late.push_back(request);
      return Answer{0, "", "connection reset"};
    };
    add_job({"old", 4, Way::kGate});
    run(5);
    replicas.back().terminate();
    run(1);
    allow_all();
    workloads.stop_controller("old");
    add_job({"new", 4});
  }
  void expect_conflicts(std::size_t pods = 4) {
    EXPECT_THAT(running("new"), SizeIs(pods));
    EXPECT_THAT(late, Not(IsEmpty()));
    for (const Request& each : late) EXPECT_EQ(server.handle(each).code, 409);
  }
  std::vector<Request> late;
};

TEST_F(LateReleases, FailIfTheirJobIsDeletedBeforeTheTakeover) {
  server.erase("jobs", "old");
  serve();
  expect_conflicts();
}

TEST_F(LateReleases, FailIfTheirJobWasDeletedAfterOnePodHadStarted) {
  EXPECT_EQ(server.handle(late.front()).code, 200);
  server.erase("jobs", "old");
  workloads.resize("new", 3);
  serve();
  expect_conflicts(3);
}

TEST_F(LateReleases, FailIfTheirJobIsDeletedWhileItsPodsAreBeingFenced) {
  refuse({"patch", "/pods/old-"}, 500);
  serve();
  server.erase("jobs", "old");
  run(10);
  EXPECT_THAT(running("new"), IsEmpty());
  allow_all();
  run(20);
  expect_conflicts();
}

TEST_F(LateReleases, HoldUpOtherGangsForAMinuteAtMost) {
  server.erase("jobs", "old");
  refuse({"patch", "/pods/old-"}, 500);
  serve();
  EXPECT_THAT(running("new"), IsEmpty());
  run(60);
  EXPECT_THAT(running("new"), SizeIs(4));
}

}  // namespace
}  // namespace tessera::simulation
