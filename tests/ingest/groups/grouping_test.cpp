// SPDX-License-Identifier: Apache-2.0
// Which object heads a workload, by whose rules, and which pods are its members.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/ingest/load/loading.h"
#include "tests/output/views/grouped.h"

namespace tessera::test {
namespace {

std::string below(const std::string& version, const std::string& kind, const std::string& name) {
  return ", ownerReferences: [{apiVersion: " + version + ", kind: " + kind + ", name: " + name +
         "}]";
}

std::string plain_pod(const std::string& metadata, const std::string& spec = "") {
  return manifest("v1 Pod", "containers: [], " + spec, "name: " + metadata);
}

TEST(Grouping, AnnotationsDecideTheDialectThenLabelsThenTheDefault) {
  using config::Dialect;
  const std::pair<std::string, std::optional<Dialect>> cases[] = {
      {"", {}},
      {"labels: {kai.scheduler/queue: q}", Dialect::kKai},
      {"labels: {kai.scheduler/queue: q, kueue.x-k8s.io/queue-name: q}", Dialect::kKueue},
      {"labels: {kueue.x-k8s.io/queue-name: q}, annotations: {kai.scheduler/topology: t}",
       Dialect::kKai}};
  for (const auto& [metadata, right] : cases) {
    for (const Dialect otherwise : {Dialect::kKueue, Dialect::kKai}) {
      config::KindSettings kinds;
      kinds.default_dialect = otherwise;
      EXPECT_EQ(Grouped(manifest("batch/v1 Job", "template: POD", "name: x, " + metadata), kinds)
                    .report.gangs.at(0)
                    .draft.dialect,
                right.value_or(otherwise))
          << metadata;
    }
  }
}

TEST(Grouping, KaisDefaultClassCountsOnlyInItsOwnQueues) {
  const auto priority = [](const std::string& queue) {
    return load(manifest("batch/v1 Job", "template: POD",
                         "name: x, annotations: {kai.scheduler/topology: t}, labels: {" + queue +
                             ": q}"))
        .inventory.workloads.at(0)
        .priority;
  };
  EXPECT_EQ(priority("kai.scheduler/queue"), 50);
  EXPECT_EQ(priority("kueue.x-k8s.io/queue-name"), 0);
}

TEST(Grouping, ADumpCountsEachReplicaOnceWhicheverOwnersItHolds) {
  const std::string version = "leaderworkerset.x-k8s.io/v1";
  const auto labels = [](const std::string& worker) {
    return ", labels: {leaderworkerset.sigs.k8s.io/name: x, "
           "leaderworkerset.sigs.k8s.io/group-index: '0', "
           "leaderworkerset.sigs.k8s.io/worker-index: '" +
           worker + "'}";
  };
  const std::string always =
      manifest(version + " LeaderWorkerSet",
               "replicas: 2, leaderWorkerTemplate: {size: 2, workerTemplate: POD}") +
      plain_pod("x-0" + labels("0") + below("apps/v1", "StatefulSet", "x"), "nodeName: n1") +
      plain_pod("x-0-1" + labels("1") + below("apps/v1", "StatefulSet", "x-0"), "nodeName: n2");
  const std::string sets =
      manifest("apps/v1 StatefulSet", "template: POD",
               "name: x" + below(version, "LeaderWorkerSet", "x")) +
      manifest("apps/v1 StatefulSet", "template: POD", "name: x-0" + below("v1", "Pod", "x-0"));
  const std::string workload = manifest(
      "kueue.x-k8s.io/v1beta2 Workload", "podSets: [{name: main, count: 2, template: POD}]",
      "name: w, annotations: {kueue.x-k8s.io/component-workload-index: '1'}" +
          below(version, "LeaderWorkerSet", "x"));
  for (const std::string& more : {std::string(), sets, workload, sets + workload}) {
    const ingest::Loaded loaded = load(more + always);
    EXPECT_EQ(loaded.inventory.workloads.size(), 2U);
    EXPECT_EQ(keys(loaded, loaded.waiting_state),
              more.ends_with(workload) ? "default/w" : "default/leaderworkerset-x-1");
    EXPECT_EQ(pod_links(loaded.inventory),
              "x-0>default/leaderworkerset-x-0 x-0-1>default/leaderworkerset-x-0");
  }
}

TEST(Grouping, ADeploymentAsksOnlyForPodsThatWaitOrAreMissing) {
  const std::string owner =
      ", labels: {pod-template-hash: abc}" + below("apps/v1", "ReplicaSet", "x-abc");
  const ingest::Loaded loaded =
      load("", manifest("apps/v1 Deployment", "replicas: 3, template: POD") +
                   plain_pod("a" + owner, "nodeName: n1") + plain_pod("b" + owner));
  EXPECT_EQ(keys(loaded, loaded.to_place), "default/deployment-x-2 default/pod-b");
}

TEST(Grouping, PodsAreMembersOfTheGroupThatTheyName) {
  const std::string volcano = ", annotations: {scheduling.k8s.io/group-name: x}";
  const std::pair<std::string, std::string> cases[] = {
      {manifest("scheduling.x-k8s.io/v1alpha1 PodGroup", "minMember: 2") +
           manifest("batch/v1 Job", "template: POD") +
           plain_pod("a, labels: {scheduling.x-k8s.io/pod-group: x}" +
                     below("batch/v1", "Job", "x")),
       "2[a]"},
      {manifest("scheduling.k8s.io/v1alpha1 Workload",
                "podGroups: [{name: g, policy: {gang: {minCount: 2}}}]") +
           plain_pod("a", "workloadRef: {name: x, podGroup: g, podGroupReplicaKey: k}") +
           plain_pod("b", "workloadRef: {name: x, podGroup: g}"),
       "2[b]; 2[a]"},
      {manifest("scheduling.volcano.sh/v1beta1 PodGroup",
                "minMember: 2, subGroupPolicy: [{name: s, matchLabelKeys: [k], minSubGroups: 1, "
                "networkTopology: {highestTierName: rack}}]") +
           plain_pod("a, labels: {k: u}" + volcano) + plain_pod("b, labels: {k: v}" + volcano) +
           plain_pod("c" + volcano),
       "2p(s 1(s-u 1!rack[a], s-v 1!rack[b]), others 0[c])"},
      {manifest("example.com/v1 Widget", "") +
           manifest("batch/v1 Job", "parallelism: 2, template: POD",
                    "name: j" + below("example.com/v1", "Widget", "x")) +
           plain_pod("a" + below("batch/v1", "Job", "j")),
       "2/2[a]"},
  };
  for (const auto& [text, trees] : cases) EXPECT_EQ(Grouped(text).trees(), trees) << text;
}

TEST(Grouping, SegmentsGoByIndexAndAPodWithoutOneIsRefusedAlone) {
  std::string text = manifest(
      "batch/v1 Job", "parallelism: 4, completions: 4, completionMode: Indexed, template: POD",
      "name: x, annotations: {kai.scheduler/segment-size: '2'}");
  for (const std::string index : {"3", "0", "z", "2"})
    text += plain_pod("p" + index + ", labels: {batch.kubernetes.io/job-completion-index: '" +
                      index + "'}" + below("batch/v1", "Job", "x"));
  const Grouped grouped(text);
  EXPECT_EQ(grouped.trees(), "2(segment-0 2/2[p0], segment-1 2/2[p2 p3])");
  ASSERT_EQ(grouped.report.errors.size(), 1U);
  EXPECT_THAT(grouped.report.errors[0].pods, testing::ElementsAre("pz"));
}

TEST(Grouping, CirclesOfGroupsAndEndlessChainsOfOwnersAreErrors) {
  const std::string composite = "scheduling.k8s.io/v1alpha3 CompositePodGroup";
  EXPECT_THAT(Grouped(manifest(composite, "parentCompositePodGroupName: z") +
                      manifest(composite, "parentCompositePodGroupName: x", "name: z"))
                  .errors(),
              testing::HasSubstr("cycle of parents"));
  std::string chain;
  for (int i = 0; i < 100; ++i)
    chain += manifest(
        "a.io/v1 W", "",
        "name: w" + std::to_string(i) + below("a.io/v1", "W", "w" + std::to_string(i + 1)));
  EXPECT_THAT(Grouped(chain).errors(), testing::HasSubstr("at most 16 owners"));
}

}  // namespace

}  // namespace tessera::test
