// SPDX-License-Identifier: Apache-2.0
// The documents for DynamoGraphDeployment and DisaggregatedSet, and the fields that they need.
#include <gmock/gmock.h>

#include "output/json/pod_set_json.h"
#include "tests/output/views/grouped.h"

namespace tessera::test {
namespace {

std::string dynamo_graph(const std::string& spec, const std::string& version = "v1beta1") {
  return manifest("nvidia.com/" + version + " DynamoGraphDeployment", spec);
}

std::string disaggregated_set(const std::string& more) {
  return manifest("disaggregatedset.x-k8s.io/v1 DisaggregatedSet",
                  "roles: [{name: p, spec: {leaderWorkerTemplate: {size: 3, leaderTemplate: POD, "
                  "workerTemplate: POD}}}, {name: d, spec: {replicas: 2, leaderWorkerTemplate: "
                  "{workerTemplate: POD}}}]" +
                      more);
}

const std::string kRackTopology = manifest(
    "kueue.x-k8s.io/v1beta2 Topology",
    "levels: [{nodeLabel: block}, {nodeLabel: rack}, {nodeLabel: kubernetes.io/hostname}]");
const std::string kOneComponent = "components: [{name: W, replicas: 2, podTemplate: POD}]";

TEST(BuiltInDocuments, ADynamoGraphHasAGroupForEachMultinodeReplica) {
  const Grouped grouped(
      kRackTopology +
      dynamo_graph("topologyConstraint: {clusterTopologyName: x, packDomain: block}, components: ["
                   "{name: Front, replicas: 2, topologyConstraint: {packDomain: rack}, "
                   "podTemplate: POD}, {name: Off, replicas: 0, minAvailable: 1}, "
                   "{name: W, replicas: 2, minAvailable: 1, multinode: {nodeCount: 4}, "
                   "topologyConstraint: {packDomain: rack}, podTemplate: POD}]"));
  EXPECT_EQ(grouped.trees() + grouped.errors() + grouped.warnings(),
            "2(front 2/2!rack, w 1(w-replica-0 4/4!rack, w-replica-1 4/4!rack))!block");
}

TEST(BuiltInDocuments, APackDomainIsThatOfTheBinding) {
  const Grouped grouped(
      kRackTopology +
      manifest("grove.io/v1alpha1 ClusterTopologyBinding", "levels: [{domain: nvl, key: rack}]",
               "name: site") +
      dynamo_graph("topologyConstraint: {topologyProfile: site, packDomain: nvl}, " +
                   kOneComponent));
  EXPECT_EQ(grouped.trees() + grouped.errors(), "1(w 2/2)!rack");
}

TEST(BuiltInDocuments, AServiceOfV1alpha1HasItsResourcesOutsideThePodSpec) {
  const Grouped grouped(dynamo_graph(
      "services: {Front: {}, W: {multinode: {}, resources: {requests: {cpu: '2'}, limits: {cpu: "
      "'8', gpu: '4', custom: {rdma/ib: '1'}}}, extraPodSpec: {nodeSelector: {a: b}, "
      "mainContainer: {resources: {limits: {memory: 1Gi}}}}}}",
      "v1alpha1"));
  ASSERT_EQ(grouped.trees() + grouped.errors(), "2(front 1/1, w 1(w-replica-0 2/2))");
  const solver::PodSet& pods = grouped.report.gangs[0].draft.shape->roles[1].pods;
  EXPECT_EQ(output::amounts_json(pods.request).dump(),
            R"({"cpu":"2","memory":"1Gi","nvidia.com/gpu":"4","rdma/ib":"1"})");
  EXPECT_EQ(pods.filter.node_selector.size(), 1U);
}

TEST(BuiltInDocuments, EachSliceOfASetIsAGangOfAllRoles) {
  const std::string slice =
      "2(p 1(p-replica-0 2(p-replica-0-leader 1/1, p-replica-0-workers 2/2)), d 2(d-replica-0 "
      "1(d-replica-0-leader 1/1), d-replica-1 1(d-replica-1-leader 1/1)))";
  EXPECT_EQ(Grouped(disaggregated_set(", placementPolicy: {topology: rack}")).trees(), slice);
  EXPECT_EQ(Grouped(disaggregated_set(", slices: 2, placementPolicy: {type: ExclusiveTopology, "
                                      "topology: rack}"))
                .trees(),
            slice + "=rack; " + slice + "=rack");
}

TEST(BuiltInDocuments, WrongAndUnreadFieldsAreNamed) {
  const auto said = [](const std::string& spec) {
    const Grouped grouped(dynamo_graph(spec));
    return grouped.errors() + grouped.warnings();
  };
  EXPECT_THAT(said("services: {W: {resources: {limits: {gpu: four}}}}"),
              testing::HasSubstr(".resources.limits.gpu: Invalid value: \"four\""));
  EXPECT_THAT(said("components: [{name: w, replicas: -1, multinode: {}}]"),
              testing::HasSubstr("spec.components[0].replicas: Invalid value"));
  EXPECT_THAT(said("components: [{name: w, replicas: 2147483647, multinode: {}}]"),
              testing::HasSubstr("TooMany"));
  EXPECT_THAT(said("components: [{name: w, experimental: {failover: {}}}]"),
              testing::HasSubstr("field spec.components[0].experimental.failover"));
}

TEST(BuiltInDocuments, WhatTheOperatorMadeIsCountedInPlaceOfItsOwner) {
  const auto set = [](const std::string& metadata) {
    return manifest("leaderworkerset.x-k8s.io/v1 LeaderWorkerSet",
                    "leaderWorkerTemplate: {size: 5, workerTemplate: POD}", "name: l, " + metadata);
  };
  const std::string graph = dynamo_graph(kOneComponent);
  const std::string label = "labels: {nvidia.com/dynamo-graph-deployment-name: x}";
  EXPECT_EQ(Grouped(graph + set("ownerReferences: [{apiVersion: nvidia.com/v1beta1, kind: "
                                "DynamoGraphDeployment, name: x}]"))
                .trees(),
            "5/5");
  EXPECT_EQ(Grouped(graph + set(label)).trees(), "5/5");
  EXPECT_EQ(Grouped(graph + set("namespace: other, " + label)).trees(), "1(w 2/2); 5/5");
  EXPECT_EQ(
      Grouped(disaggregated_set("") + set("labels: {disaggregatedset.x-k8s.io/name: x}")).trees(),
      "5/5");
}

TEST(BuiltInDocuments, ADocumentOfTheInputWins) {
  for (const std::string mode : {"Enforce", "Fallback"}) {
    const std::string own =
        manifest("kai.scheduler/v1 ResourceInterface",
                 "mode: " + mode +
                     ", targetGVK: {group: nvidia.com, version: '*', kind: DynamoGraphDeployment}, "
                     "gangScheduling: {podGroups: [{name: g, replicasPath: 7, templatePath: "
                     "'.spec.components[0].podTemplate'}]}");
    EXPECT_EQ(Grouped(dynamo_graph(kOneComponent) + own).trees(), "7/7") << mode;
  }
}

TEST(BuiltInDocuments, AConditionNeedsValuesOnlyWithInAndNotIn) {
  for (const std::string condition : {"{path: .a, operator: In}", "{path: .a, values: [b]}"}) {
    const Grouped grouped(
        manifest("kai.scheduler/v1 ResourceInterface",
                 "targetGVK: {group: a.io, version: v1, kind: A}, gangScheduling: "
                 "{podGroups: [{name: g, minReplicas: 1, when: [" +
                     condition + "]}]}"));
    EXPECT_THAT(grouped.errors(), testing::HasSubstr("when[0].values: Invalid value"));
  }
}

}  // namespace
}  // namespace tessera::test
