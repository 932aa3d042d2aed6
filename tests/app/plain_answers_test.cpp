// SPDX-License-Identifier: Apache-2.0
// Levels that only workloads name, and answers that could be taken for more than they say.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/run_tessera.h"

namespace tessera::app_test {
namespace {

constexpr const char* kWholeNodePod =
    "spec: {containers: [{name: c, image: i, resources: {limits: {nvidia.com/gpu: 4}}}]";

/// No Topology. Node n1 is in pool a and clique 1; n2 and n3 are in pool b and clique 2.
struct PlainAnswers : testing::Test {
  PlainAnswers() {
    for (const std::string name : {"n1", "n2", "n3"}) {
      nodes += "---\n{apiVersion: v1, kind: Node, metadata: {name: " + name +
               ", labels: {kubernetes.io/hostname: " + name +
               (name == "n1" ? ", x.io/pool: a, nvidia.com/gpu.clique: c1"
                             : ", x.io/pool: b, nvidia.com/gpu.clique: c2") +
               "}}, status: {allocatable: {nvidia.com/gpu: 4, pods: 9}, conditions: [{type: Ready, "
               "status: 'True'}]}}\n";
    }
  }
  Answer schedule(const std::string& request, std::vector<std::string> flags = {}) const {
    flags.insert(flags.begin(), {"schedule", "-C", scratch.file("nodes.yaml", nodes), "-f",
                                 scratch.file("request.yaml", request)});
    return tessera(flags);
  }
  static std::string job(int pods, const std::string& annotations = "") {
    return "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {parallelism: " +
           std::to_string(pods) + ", template: {metadata: {annotations: {" + annotations + "}}, " +
           kWholeNodePod + "}}}}\n";
  }
  static std::string exclusive_set(const std::string& level) {
    return "{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: l, "
           "annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: " +
           level + "}}, spec: {leaderWorkerTemplate: {size: 2, workerTemplate: {" + kWholeNodePod +
           "}}}}}\n";
  }

  Scratch scratch;
  std::string nodes;
};

TEST_F(PlainAnswers, ALabelOfTheNodesIsALevelForAnnotationsAndFlags) {
  const std::string required = "kueue.x-k8s.io/podset-required-topology: x.io/pool";
  for (const Answer& run : {schedule(job(2, required)), schedule(exclusive_set("x.io/pool")),
                            schedule(job(2), {"--required", "x.io/pool"})}) {
    EXPECT_EQ(run.exit, 0) << run.err;
    EXPECT_THAT(run.out, testing::HasSubstr("n[2-3]"));
  }
  EXPECT_THAT(schedule(job(3, required)).out, testing::ContainsRegex("Never .*TopologyFit"));
  EXPECT_EQ(schedule(exclusive_set("x.io/row")).exit, 3);
}

TEST_F(PlainAnswers, ARequestOfAnUnknownKindIsNoSuccess) {
  const std::string unknown = "---\n{apiVersion: x.io/v1, kind: Training, metadata: {name: t}}\n";
  const Answer run = schedule(unknown);
  EXPECT_EQ(run.exit, 3);
  EXPECT_THAT(run.err, testing::ContainsRegex("error .*request.yaml:2:.*x.io/v1 Training"));
  EXPECT_EQ(schedule(unknown + job(1)).exit, 0);
  EXPECT_EQ(schedule("{apiVersion: v1, kind: Namespace, metadata: {name: n1}}").exit, 0);
}

TEST_F(PlainAnswers, RequiredSaysThatItHoldsForEachPodSet) {
  const std::string role = std::string("template: {") + kWholeNodePod + "}}}";
  const std::string roles =
      "{apiVersion: kubeflow.org/v1, kind: PyTorchJob, metadata: {name: t}, spec: "
      "{pytorchReplicaSpecs: {Master: {" +
      role + ", Worker: {replicas: 2, " + role + "}}}\n";
  const auto note = testing::HasSubstr("--required rack applies to each pod set separately");
  EXPECT_THAT(schedule(roles, {"--required", "rack"}).err, note);
  EXPECT_THAT(schedule(job(2), {"--required", "rack"}).err, testing::Not(note));
}

TEST_F(PlainAnswers, AGangThatRunsInPartSaysHowManyPodsLackANode) {
  const auto pod = [](const std::string& name, const std::string& node) {
    return "---\n{apiVersion: v1, kind: Pod, metadata: {name: " + name +
           ", labels: {job-name: j}}, " + kWholeNodePod + ", nodeName: '" + node + "'}}\n";
  };
  const auto explain = [&](const std::string& last) {
    return tessera({"explain", "job/j", "-C", "-"},
                   nodes + job(3) + pod("a", "n1") + pod("b", "n2") + pod("c", last))
        .out;
  };
  EXPECT_THAT(explain(""), testing::EndsWith("runs already, on n[1-2]; only 2 of its 3 pods have a "
                                             "node: 1 pod waits or has ended\n"));
  EXPECT_THAT(explain("n3"), testing::EndsWith("runs already, on n[1-3]\n"));
}

}  // namespace
}  // namespace tessera::app_test
