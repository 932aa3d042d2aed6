// SPDX-License-Identifier: Apache-2.0
// Starts and takeovers among many pods and steady events, and the size of a Gang.
#include <gmock/gmock.h>

#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct LargeCluster : ClusterFixture {
  LargeCluster() { add_daemon_pods(); }

  /// The leader starts a Job, and ends before the standby has heard of its pods.
  void fail_over_with_lag(const ReplicaOptions& standby = {}) {
    network.standby_lag = 8 * kSecond;
    Replica& leader = serve();
    serve(standby);
    add_job({"first", 3});
    run(4);
    ASSERT_THAT(running("first"), SizeIs(3));
    network.log.clear();
    leader.terminate();
    add_job({"second", 2, Way::kSuspend});
    add_job({"third", 1, Way::kSuspend});
    run(15);
  }
  void expect_kept_bookings() {
    EXPECT_THAT(running("first"), SizeIs(3));
    EXPECT_THAT(running("second"), IsEmpty());
    EXPECT_THAT(running("third"), SizeIs(1));
  }
  bool has_listed_pods() const { return network.log.find("pods?limit=500") != std::string::npos; }
};

TEST_F(LargeCluster, AStartAndATakeoverDoNotWaitForSteadyEvents) {
  send_steady_events(16 * kSecond);
  for (int i = 0; i < 800; ++i) {
    loop.after(20 * kMillisecond * i, [this, i] {
      Json definition = named("widgets.example.com");
      definition["metadata"]["generation"] = i;
      server.put("customresourcedefinitions", definition);
    });
  }
  const ReplicaOptions slow{.least_commit_time = 50 * kMillisecond};
  add_job({"first", 2});
  Replica& leader = serve(slow);
  EXPECT_THAT(running("first"), SizeIs(2));
  EXPECT_EQ(serve(slow).status().trouble, "");
  leader.terminate();
  add_job({"second", 2});
  run(6);
  EXPECT_THAT(running("second"), SizeIs(2));
}

TEST_F(LargeCluster, ALaggingStandbyCatchesUpWithoutAListOrANewEngine) {
  fail_over_with_lag();
  expect_kept_bookings();
  EXPECT_FALSE(has_listed_pods());
  EXPECT_EQ(replicas.back().engines(), 1);
}

TEST_F(LargeCluster, WithoutBookmarksAWriteToOnePodEndsTheWait) {
  network.sends_bookmarks = false;
  fail_over_with_lag();
  expect_kept_bookings();
  EXPECT_FALSE(has_listed_pods());
}

TEST_F(LargeCluster, ALeaderThatKnowsItsOwnPodWritesToNoTenant) {
  Json own = named("tessera-1");
  own["spec"]["containers"][0]["name"] = "tessera";
  server.put("pods", own);
  ReplicaOptions standby;
  standby.settings.labelled_pod = "ml/tessera-1";
  network.sends_bookmarks = false;
  fail_over_with_lag(standby);
  expect_kept_bookings();
  EXPECT_FALSE(has_listed_pods());
  for (const auto& [name, pod] : server.all("pods"))
    EXPECT_EQ(field(pod, {"metadata", "annotations"}).contains("tessera.dev/term"),
              name == "tessera-1")
        << name;
}

TEST_F(LargeCluster, WithoutAnyEventTheClusterIsListed) {
  refuse({"patch", "tessera.dev/term"}, 403);
  network.sends_bookmarks = false;
  fail_over_with_lag();
  expect_kept_bookings();
  EXPECT_TRUE(has_listed_pods());
}

TEST_F(LargeCluster, AVersionThatHasGoneBackCausesAList) {
  network.intercept = [](const Request& request) -> std::optional<Answer> {
    if (!request.path.ends_with("limit=1")) return std::nullopt;
    return Answer{200, R"({"metadata":{"resourceVersion":"1"},"items":[]})"};
  };
  fail_over_with_lag();
  expect_kept_bookings();
  EXPECT_TRUE(has_listed_pods());
}

TEST_F(LargeCluster, ATakeoverBeforeTheWatchHasCaughtUpIsFound) {
  network.bug = PlantedBug::kEarlyBookmark;
  fail_over_with_lag();
  EXPECT_THAT(std::exchange(network.findings.violation, ""),
              HasSubstr("does not know the release"));
}

TEST_F(LargeCluster, DaemonPodsUseTheirNodesUntilTheyEnd) {
  serve();
  Json job = job_manifest({"wide", 1});
  job["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"]["cpu"] = "141";
  Json queue = server.get("clusterqueues", "a");
  Json& group = queue["spec"]["resourceGroups"][0];
  group["coveredResources"] = {kGpu, "cpu"};
  group["flavors"][0]["resources"][1] = {{"name", "cpu"}, {"nominalQuota", "1000"}};
  server.put("clusterqueues", queue);
  server.put("jobs", job);
  run(5);
  EXPECT_THAT(running("wide"), IsEmpty());
  server.erase("pods", "agent-7");
  run(5);
  EXPECT_THAT(nodes("wide"), ElementsAre("r-3"));
}

TEST_F(LargeCluster, AGangThatIsTooLargeForEtcdEvictsNobody) {
  server.set_page_size(500);
  for (int i = 0; i < 6100; ++i)
    server.put("nodes", node_manifest(std::string(i == 0 ? 252 : 1, 'n') + std::to_string(i), "r"));
  add_queue("a", 6001 * kGpusPerNode + 4);
  add_job({"low", 4});
  serve();
  const std::set<std::string> pods = running("low");
  ASSERT_THAT(pods, SizeIs(4));
  add_job(urgent(6002, Way::kSuspend));
  run(5);
  EXPECT_THAT(says("urgent"),
              AllOf(StartsWith("Waiting Invalid"), HasSubstr("at most 6001 nodes")));
  EXPECT_EQ(running("low"), pods);
}

}  // namespace
}  // namespace tessera::simulation
