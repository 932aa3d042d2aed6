// SPDX-License-Identifier: Apache-2.0
// The choice of racks as users meet it: the wait, the rack ratio, and gangs that share a domain.
#include <gmock/gmock.h>

#include <format>
#include <nlohmann/json.hpp>

#include "tests/app/run_tessera.h"

namespace tessera::app_test::locality_test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kPrefersRack =
    "kueue.x-k8s.io/podset-preferred-topology: nvidia.com/gpu.clique";

/// Rack N has the nodes rNn0 and so on. Two racks form a block.
std::string racks(const std::vector<int>& sizes) {
  std::string text;
  for (std::size_t r = 0; r < sizes.size(); ++r) {
    for (int n = 0; n < sizes[r]; ++n) {
      text += std::format(R"(---
{{apiVersion: v1, kind: Node, metadata: {{name: r{0}n{1}, labels: {{kubernetes.io/hostname: r{0}n{1},
 pool: a, nvidia.com/gpu.clique: r{0}, example.com/block: b{2}}}}},
 status: {{allocatable: {{pods: 110, nvidia.com/gpu: 4}}, conditions: [{{type: Ready, status: "True"}}]}}}}
)",
                          r, n, r / 2);
    }
  }
  return text;
}

struct Job {
  std::string name;
  int pods = 1;
  std::string on_pods = {}, on_job = {}, in_spec = {};

  std::string yaml() const {
    return std::format(R"(---
{{apiVersion: batch/v1, kind: Job, metadata: {{name: {}, labels: {{kueue.x-k8s.io/queue-name: q}},
 annotations: {{{}}}}}, spec: {{parallelism: {}, template: {{metadata: {{labels: {{app: a}}, annotations: {{{}}}}},
 spec: {{containers: [{{name: c, resources: {{limits: {{nvidia.com/gpu: 4}}}}}}], {}}}}}}}}}
)",
                       name, on_job, pods, on_pods, in_spec);
  }
};

std::string queue(int gpus, const std::string& levels) {
  return std::format(R"(---
{{apiVersion: kueue.x-k8s.io/v1beta2, kind: Topology, metadata: {{name: t}}, spec: {{levels: [{}{{nodeLabel: kubernetes.io/hostname}}]}}}}
---
{{apiVersion: kueue.x-k8s.io/v1beta2, kind: ResourceFlavor, metadata: {{name: f}}, spec: {{topologyName: t, nodeLabels: {{pool: a}}}}}}
---
{{apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {{name: q}}, spec: {{clusterQueue: c}}}}
---
{{apiVersion: kueue.x-k8s.io/v1beta2, kind: ClusterQueue, metadata: {{name: c}}, spec: {{namespaceSelector: {{}}, resourceGroups:
 [{{coveredResources: [nvidia.com/gpu], flavors: [{{name: f, resources: [{{name: nvidia.com/gpu, nominalQuota: {}}}]}}]}}]}}}}
)",
                     levels, gpus);
}

std::string busy(const std::string& node) {
  return std::format(R"(---
{{apiVersion: v1, kind: Pod, metadata: {{name: {0}}}, spec: {{nodeName: {0}, containers: [{{name: c, resources: {{limits: {{nvidia.com/gpu: 4}}}}}}]}}}}
)",
                     node);
}

struct Locality : testing::Test {
  Answer run(std::vector<std::string> command, const std::string& cluster,
             const std::string& jobs) const {
    command.append_range(std::vector<std::string>{"-C", scratch.file("cluster.yaml", cluster), "-f",
                                                  scratch.file("jobs.yaml", jobs)});
    return tessera(command);
  }

  /// One node of each of two racks is busy for 100 s. A job of one rack's size arrives after 10 s.
  nlohmann::json simulate(const std::string& wait) const {
    const auto line = [](int time, int pods, const nlohmann::json& selector) {
      nlohmann::json job =
          nlohmann::json::parse(R"({"apiVersion": "batch/v1", "kind": "Job", "spec": {"template": {
          "metadata": {"annotations": {"kueue.x-k8s.io/podset-preferred-topology": "nvidia.com/gpu.clique"}},
          "spec": {"containers": [{"name": "c", "resources": {"limits": {"nvidia.com/gpu": 4}}}]}}}})");
      job["metadata"]["name"] = "j" + std::to_string(time);
      job["spec"]["parallelism"] = pods;
      job["spec"]["template"]["spec"]["nodeSelector"] = selector;
      return nlohmann::json{{"time", time}, {"runSeconds", 100}, {"workload", job}}.dump() + "\n";
    };
    const std::string trace = line(0, 1, {{"nvidia.com/gpu.clique", "r0"}}) +
                              line(1, 1, {{"nvidia.com/gpu.clique", "r1"}}) +
                              line(10, 4, nlohmann::json::object());
    const Answer answer = tessera({"simulate", "-C", scratch.file("cluster.yaml", racks({4, 4})),
                                   "--trace", scratch.file("trace.jsonl", trace), "--config",
                                   config("localityWait: " + wait), "-o", "json"});
    EXPECT_EQ(answer.exit, 0) << answer.err;
    return nlohmann::json::parse(answer.out);
  }

  std::string config(const std::string& keys) const {
    return scratch.file("config.yaml",
                        "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nprofiles: [{name: "
                        "own, extends: default, " +
                            keys + "}]\nprofileRules: [{profile: own}]\n");
  }

  Scratch scratch;
};

TEST_F(Locality, AGangWaitsForARackUntilItsTimeIsOver) {
  for (const auto& [wait, waited, ratio] :
       {std::tuple("0s", 0, 2), {"30s", 30, 2}, {"1h", 90, 1}}) {
    const nlohmann::json report = simulate(wait);
    EXPECT_EQ(report["waitSeconds"]["max"], waited) << wait;
    EXPECT_EQ(report["rackRatio"], ratio) << wait;
    EXPECT_EQ(report["fewestRacksShare"], 2 - ratio) << wait;
  }
}

TEST_F(Locality, ExplainGivesTheRacksThatAreFreeAndTheEndOfTheWait) {
  const std::string cluster = racks({4, 4}) + busy("r0n0") + busy("r1n0");
  const Job job{"train", 4, kPrefersRack, "tessera.dev/locality-wait: 1h"};
  const Answer answer =
      run({"explain", "job/train", "--now", "2027-01-01T10:00:00Z"}, cluster, job.yaml());
  EXPECT_THAT(answer.out, HasSubstr("2 domains of the level rack"));
  EXPECT_THAT(answer.out, HasSubstr("2027-01-01T11:00:00Z"));
  const Job hasty{"train", 4, kPrefersRack, "tessera.dev/locality-wait: 0s"};
  EXPECT_EQ(run({"schedule", "--config", config("localityWait: 1h")}, cluster, hasty.yaml()).exit,
            0);
  EXPECT_THAT(
      run({"schedule", "--config", config("localityWait: 1h, rounds: Kueue")}, cluster, job.yaml())
          .err,
      HasSubstr("localityWait: needs rounds: Sequential"));
}

TEST_F(Locality, QuotaBoundsTheRoomThatAnElasticGangLooksFor) {
  const Job job{"train", 8, "",
                "kai.scheduler/topology-required-placement: nvidia.com/gpu.clique, "
                "kai.scheduler/batch-min-member: '2'"};
  const std::string cluster = racks({2, 8, 5}), level = "{nodeLabel: nvidia.com/gpu.clique}, ";
  EXPECT_THAT(run({"schedule"}, cluster + queue(99, level), job.yaml()).out, HasSubstr("r1n[0-7]"));
  EXPECT_THAT(run({"schedule"}, cluster + queue(16, level), job.yaml()).out, HasSubstr("r2n[0-3]"));
  EXPECT_THAT(
      run({"schedule", "--config", config("rounds: Kueue")}, cluster + queue(99, level), job.yaml())
          .out,
      HasSubstr("r1n[0-7]"));
  EXPECT_THAT(run({"explain", "job/train"}, cluster + queue(16, level), job.yaml()).out,
              HasSubstr("4 pods: the queue has no quota"));
  EXPECT_THAT(run({"explain", "job/train"}, racks({3}), job.yaml()).out,
              HasSubstr("5 pods: the domains that they may use have no room"));
}

TEST_F(Locality, TheFirstOfSeveralGangsWithOneAffinityLeavesRoomForTheMostOfThem) {
  std::string jobs;
  for (const char* name : {"a", "b", "c", "d"})
    jobs += Job{name, 2, "", "",
                "affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
                "[{labelSelector: {matchLabels: {app: a}}, topologyKey: nvidia.com/gpu.clique}]}}"}
                .yaml();
  EXPECT_THAT(run({"schedule"}, racks({2, 6, 4}), jobs).out, HasSubstr("3 placed, 1 wait"));
}

TEST_F(Locality, AComputeDomainStaysInOneNvlinkDomainBelowAWiderLevel) {
  const std::string domain =
      "{apiVersion: resource.nvidia.com/v1beta1, kind: ComputeDomain, metadata: {name: d}, "
      "spec: {numNodes: 0, channel: {resourceClaimTemplate: {name: channel}}}}\n";
  for (const char* rack : {"", "{nodeLabel: nvidia.com/gpu.clique}, "}) {
    for (const char* mode : {"preferred", "required"}) {
      const Job job{"train", 4,
                    std::format("kueue.x-k8s.io/podset-{}-topology: example.com/block", mode), "",
                    "resourceClaims: [{name: c, resourceClaimTemplateName: channel}]"};
      const std::string queues = queue(99, std::string("{nodeLabel: example.com/block}, ") + rack);
      EXPECT_THAT(run({"schedule"}, racks({2, 2, 3, 4}) + queues, domain + job.yaml()).out,
                  HasSubstr("r3n[0-3]"))
          << rack << mode;
      const Answer split = run({"schedule"}, racks({2, 2}) + queues, domain + job.yaml());
      EXPECT_EQ(split.exit, 0);
      EXPECT_THAT(split.err, HasSubstr("one NVLink domain for ComputeDomain d if none has room"));
    }
  }
}

TEST_F(Locality, ANoteSaysHowALeaderSharesTheRackOfItsWorkers) {
  const auto notes = [&](const char* group) {
    const std::string pods = std::format(
        "{{metadata: {{annotations: {{kueue.x-k8s.io/podset-required-topology: "
        "nvidia.com/gpu.clique, {}}}}}, "
        "spec: {{containers: [{{name: c}}]}}}}",
        group);
    return run({"schedule"}, racks({4}),
               std::format("{{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, "
                           "metadata: {{name: l}}, "
                           "spec: {{leaderWorkerTemplate: {{size: 3, leaderTemplate: {0}, "
                           "workerTemplate: {0}}}}}}}",
                           pods))
        .err;
  };
  EXPECT_THAT(notes(""), HasSubstr("give both the same kueue.x-k8s.io/podset-group-name"));
  EXPECT_THAT(notes("kueue.x-k8s.io/podset-group-name: all"), Not(HasSubstr("podset-group-name")));
}

TEST_F(Locality, TuneFindsAWaitThatLowersTheRackRatio) {
  const std::string cluster = tessera({"generate", "cluster", "--racks", "16"}).out;
  const Answer answer = tessera(
      {"tune", "-C", scratch.file("cluster.jsonl", cluster), "--mix", "locality", "--gangs", "800",
       "--load", "0.8", "--out", scratch.path("tuned.yaml"), "--space",
       scratch.file("space.yaml", "profiles: [{extends: default, localityWait: [0s, 12h]}]"),
       "--objective",
       scratch.file("objective.yaml",
                    "minimise: {metric: rackRatio}\nsubjectTo: [{metric: rackRatio, max: 1.9}]")});
  EXPECT_THAT(answer.out, HasSubstr("localityWait=12h")) << answer.err;
}

}  // namespace
}  // namespace tessera::app_test::locality_test
