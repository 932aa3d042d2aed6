// SPDX-License-Identifier: Apache-2.0
// Under Kueue's rules, gangs can evict each other in a ring. Servers and simulations still go on.
#include <gmock/gmock.h>

#include <csignal>
#include <random>

#include "tests/app/daemon/running_server.h"
#include "tests/app/small_simulation.h"
#include "tests/support/soak.h"

namespace tessera::app_test {
namespace {

constexpr const char* kFairSharing =
    "fairSharing: {preemptionStrategies: [LessThanOrEqualToFinalShare, LessThanInitialShare]}\n";

/// Five nodes, and a cohort of the queues q0, q1 and q2 with 4, 8 and 8 GPUs.
std::string ring_cluster() {
  std::string text = rack_nodes(5);
  const auto add = [&](const std::string& kind, const std::string& name, const std::string& rest) {
    text += R"({"apiVersion":"kueue.x-k8s.io/v1beta2","kind":")" + kind +
            R"(","metadata":{"name":")" + name + "\"}," + rest + "}\n";
  };
  add("ResourceFlavor", "f", R"("spec":{})");
  for (const std::string i : {"0", "1", "2"}) {
    add("WorkloadPriorityClass", "p" + i, R"("value":)" + i);
    add("LocalQueue", "q" + i, R"("spec":{"clusterQueue":"q)" + i + "\"}");
    add("ClusterQueue", "q" + i,
        R"("spec":{"namespaceSelector":{},"cohortName":"c","preemption":{)"
        R"("withinClusterQueue":"LowerPriority","reclaimWithinCohort":"Any"},"resourceGroups":[{)"
        R"("coveredResources":["nvidia.com/gpu"],"flavors":[{"name":"f","resources":[{)"
        R"("name":"nvidia.com/gpu","nominalQuota":)" +
            std::string(i == "0" ? "4" : "8") + "}]}]}]}");
  }
  return text;
}

nlohmann::json ring_job(const std::string& name, int pods, int queue, int priority, int grace) {
  nlohmann::json out = job(name, pods);
  out["metadata"]["labels"] = {{"kueue.x-k8s.io/queue-name", "q" + std::to_string(queue)},
                               {"kueue.x-k8s.io/priority-class", "p" + std::to_string(priority)}};
  out["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = grace;
  return out;
}

std::vector<nlohmann::json> ring_jobs(int grace) {
  return {ring_job("a", 4, 1, 2, grace), ring_job("b", 4, 0, 1, grace),
          ring_job("c", 2, 0, 0, grace)};
}

std::string ring_trace(int grace) {
  std::string trace;
  int time = 0;
  for (const nlohmann::json& each : ring_jobs(grace)) trace += line(time++, 600, each);
  return trace;
}

Answer simulate_ring(const std::string& trace) {
  const Scratch scratch;
  const std::string head = "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n";
  return tessera({"simulate", "-C", scratch.file("cluster.jsonl", ring_cluster()), "--trace",
                  scratch.file("trace.jsonl", trace), "--config",
                  scratch.file("config.yaml", head + kFairSharing), "--profile", "kueue-0.19", "-o",
                  "json"});
}

TEST(EvictionRings, AServerComesToRestAndLogsItsDecisions) {
  RunningServer server("", kFairSharing);
  ASSERT_TRUE(server.start(
      {TESSERA_BINARY, "serve", "--config", server.config, "--profile", "kueue-0.19"}));
  ASSERT_EQ(server.run({"apply", "-f", "-"}, ring_cluster()).exit, 0);
  for (const nlohmann::json& each : ring_jobs(30))
    ASSERT_EQ(server.run({"apply", "-f", "-"}, each.dump()).exit, 0);
  EXPECT_EQ(server.get("/statez")["settled"], true);
  EXPECT_TRUE(server.await_line("workload default/job-a is admitted with 4 pods in queue q1"));
  EXPECT_TRUE(server.await_line("job-a is evicted with 4 pods: Preempted by default/job-c"));
  EXPECT_EQ(server.run({"delete", "job/b"}).exit, 0);
  EXPECT_EQ(server.end(SIGTERM), 0);
  EXPECT_EQ(tessera({"replay", "--data-dir", server.data}).exit, 0);
}

TEST(EvictionRings, ASimulationStopsAndNamesTheGangsIfOnlyTheRingRemains) {
  const Answer run = simulate_ring(ring_trace(30));
  EXPECT_EQ(run.exit, 7);
  EXPECT_THAT(run.err, testing::HasSubstr("3 form a ring of evictions"));
  EXPECT_EQ(nlohmann::json::parse(run.out)["evictionRing"],
            nlohmann::json({"default/job-a", "default/job-b", "default/job-c"}));
}

TEST(EvictionRings, ASimulationGoesOnToALaterArrival) {
  const Answer run =
      simulate_ring(ring_trace(30) + line(10'000, 10'000, ring_job("late", 1, 2, 2, 30)));
  EXPECT_GE(nlohmann::json::parse(run.out)["finished"], 1);
}

TEST(EvictionRings, TimeAdvancesIfVictimsEndAtOnce) {
  EXPECT_EQ(nlohmann::json::parse(simulate_ring(ring_trace(0)).out)["finished"], 3);
}

TEST(EvictionRings, EveryRandomTraceFinishesOrNamesItsRing) {
  for (unsigned seed = 0; seed < test::soaked(200U, 5U); ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](unsigned count) { return static_cast<int>(random() % count); };
    std::string trace;
    for (int i = 0; i < 20; ++i) {
      const int pods = 1 + below(4), queue = below(3), priority = below(3), grace = 30 * below(3);
      trace += line(i * 50, 100 + below(900),
                    ring_job("j" + std::to_string(i), pods, queue, priority, grace));
    }
    const nlohmann::json report = nlohmann::json::parse(simulate_ring(trace).out);
    EXPECT_NE(report["finished"] == 20, report.contains("evictionRing")) << "seed " << seed;
  }
}

}  // namespace
}  // namespace tessera::app_test
