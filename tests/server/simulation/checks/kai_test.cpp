// SPDX-License-Identifier: Apache-2.0
// Under KAI's scheduler name, its manifests keep their meaning.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

constexpr const char* kPoolLabel = "kai.scheduler/node-pool";

/// The Queues x and y each have quota for two of the four nodes.
struct AsKai : ClusterFixture {
  AsKai() {
    server.install("queues");
    for (const char* name : {"x", "y"}) {
      Json queue = named(name);
      for (const char* resource : {"cpu", "memory", "gpu"})
        queue["spec"]["resources"][resource] = {
            {"quota", 8}, {"limit", -1}, {"overQuotaWeight", 1}};
      server.put("queues", queue);
    }
  }
  static ReplicaOptions as_kai(const std::string& kinds = "{}") {
    ReplicaOptions options{"kai"};
    options.settings.scheduler_name = "kai-scheduler";
    options.configuration =
        "- {name: kai, preemption: {kaiActions: [Allocate, Reclaim]}}\n"
        "kubernetes: {schedulerName: kai-scheduler}\nkinds: " +
        kinds;
    return options;
  }
  void submit(const std::string& name, std::int64_t pods, const std::string& queue,
              const std::string& pool = {}) {
    Json job = job_manifest({name, pods, Way::kBind, ""});
    job["metadata"]["labels"]["kai.scheduler/queue"] = queue;
    if (!pool.empty()) job["metadata"]["labels"][kPoolLabel] = pool;
    job["spec"]["template"]["metadata"].erase("annotations");
    job["spec"]["template"]["spec"]["schedulerName"] = "kai-scheduler";
    server.put("jobs", job);
    run(60);
  }
  void paint(const std::string& name) {
    server.patch("nodes", name, {{"metadata", {{"labels", {{kPoolLabel, "blue"}}}}}});
  }
};

TEST_F(AsKai, OnlyKaisOwnJobsHaveAMinimumOfOnePod) {
  serve(as_kai());
  add_job({"plain", 5});
  submit("sweep", 5, "x");
  EXPECT_THAT(running("plain"), IsEmpty());
  EXPECT_THAT(running("sweep"), SizeIs(4));
}

TEST_F(AsKai, AnExplicitDialectWins) {
  serve(as_kai("{defaultDialect: Kueue}"));
  submit("sweep", 5, "x");
  EXPECT_THAT(says("sweep"), StartsWith("Waiting"));
}

TEST_F(AsKai, AJobThatRanAsAWholeAndOutsideItsPoolKeepsItsPods) {
  paint("r-0");
  serve(as_kai("{kai: {replaced: false}}"));
  submit("old", 4, "x");
  const std::set<std::string> pods = running("old");
  fail_over(as_kai());
  run(700);
  EXPECT_THAT(running("old"), AllOf(SizeIs(4), pods));
  EXPECT_EQ(says("old"), "Admitted : ");
}

TEST_F(AsKai, AWorkloadStaysInItsNodePoolAlsoWhenItLosesANode) {
  paint("r-0");
  paint("r-2");
  serve(as_kai());
  submit("blue", 3, "x", "blue");
  EXPECT_THAT(nodes("blue"), ElementsAre("r-0", "r-2"));
  EXPECT_THAT(events("blue"), Not(HasSubstr("ManifestWarning")));
  controllers.drain("r-0");
  run(60);
  EXPECT_THAT(nodes("blue"), ElementsAre("r-2"));
  server.erase("jobs", "blue");
  submit("other", 4, "x");
  EXPECT_THAT(nodes("other"), ElementsAre("r-1", "r-3"));
}

TEST_F(AsKai, TheMissingPodsOfARunningGangReclaimItsQuota) {
  serve(as_kai());
  submit("first", 4, "x");
  submit("second", 4, "y");
  const std::set<std::string> pods = running("first");
  run(200);
  EXPECT_THAT(running("first"), AllOf(SizeIs(2), pods));
  EXPECT_THAT(running("second"), SizeIs(2));
}

TEST_F(AsKai, ARunningPodGroupFollowsItsPreemptibility) {
  TreeService tree(loop, server, workloads);
  tree.spec["queue"] = "x";
  tree.scale_to({"one", "two"});
  serve(as_kai());
  run(10);
  server.patch("podgroups", "serve", {{"spec", {{"preemptibility", "non-preemptible"}}}});
  run(5);
  submit("second", 2, "y");
  EXPECT_THAT(running("serve"), SizeIs(4));
  server.patch("podgroups", "serve", {{"spec", {{"preemptibility", "preemptible"}}}});
  run(60);
  EXPECT_THAT(running("serve"), SizeIs(2));
  EXPECT_THAT(running("second"), SizeIs(2));
}

}  // namespace
}  // namespace tessera::simulation
