// SPDX-License-Identifier: Apache-2.0
// Workload kinds through the binary: `group`, and where `schedule` puts their pods.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

const std::string kTraySpec =
    "spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]}";

std::string kind_of(const std::string& version, const std::string& kind,
                    const std::string& metadata, const std::string& spec) {
  return "---\napiVersion: " + version + "\nkind: " + kind + "\nmetadata: {name: " + metadata +
         "}\nspec: {" + spec + "}\n";
}

std::string lws_of(int replicas, const std::string& group, const std::string& annotations = "") {
  return kind_of(
      "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "x, annotations: {" + annotations + "}",
      "replicas: " + std::to_string(replicas) + ", leaderWorkerTemplate: {workerTemplate: {" +
          kTraySpec + "}, " + group + "}");
}

std::string torch_of(int workers, int least) {
  return kind_of("kubeflow.org/v1", "PyTorchJob",
                 "x, annotations: {kai.scheduler/segment-size: '4', "
                 "kai.scheduler/segment-topology-required-placement: rack}",
                 "elasticPolicy: {minReplicas: " + std::to_string(least) +
                     "}, pytorchReplicaSpecs: {Worker: {replicas: " + std::to_string(workers) +
                     ", template: {" + kTraySpec + "}}}");
}

TEST(KindsPlaced, EachReplicaIsAGangWithItsOwnName) {
  const TreeScene scene{{9}, lws_of(3, "size: 4")};
  EXPECT_EQ(scene.placed(), "x-0/main r1:4; x-1/main r1:4");
  EXPECT_THAT(scene.run({"explain", "leaderworkerset/x-2"}).out,
              HasSubstr("leaderworkerset/x-2 is waiting"));
  EXPECT_THAT(scene.run({"schedule", "--only", "leaderworkerset/x"}).out,
              HasSubstr("2 placed, 1 waits"));
}

TEST(KindsPlaced, ReplicasAndSubgroupsOwnTheirDomains) {
  const std::string exclusive = "leaderworkerset.sigs.k8s.io/exclusive-topology: rack";
  TreeScene scene{{4, 4}, lws_of(3, "size: 2", exclusive)};
  EXPECT_EQ(scene.placed(), "x-0/main r1:2; x-1/main r2:2");
  scene.state = scene.run({"schedule", "-o", "json"}).out;
  EXPECT_THAT(scene.run({"schedule"}).out, HasSubstr("0 placed, 1 waits"));
  const TreeScene subgroups{
      {5, 5},
      lws_of(1, "size: 4, subGroupPolicy: {subGroupSize: 2}",
             "leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack")};
  EXPECT_EQ(subgroups.placed(), "x-0/leader r1:1; x-0/workers r1:1; x-0/segment-1 r2:2");
}

TEST(KindsPlaced, AReplicaThatRunsKeepsItsDomainAndItsPodsJoinIt) {
  const auto pod = [](const std::string& index, const std::string& node) {
    return kind_of(
        "v1", "Pod",
        "p" + index +
            ", labels: {leaderworkerset.sigs.k8s.io/name: x, "
            "leaderworkerset.sigs.k8s.io/group-index: '0', "
            "leaderworkerset.sigs.k8s.io/worker-index: '" +
            index + "'}",
        "containers: [{resources: {limits: {nvidia.com/gpu: 4}}}], nodeName: '" + node + "'");
  };
  TreeScene scene{{6, 4},
                  lws_of(2, "size: 2", "leaderworkerset.sigs.k8s.io/exclusive-topology: rack")};
  scene.state = pod("0", "r2-n01") + pod("1", "r2-n02");
  EXPECT_EQ(scene.placed(), "x-1/main r1:2");
  scene.state = pod("0", "r1-n01") + pod("1", "");
  EXPECT_EQ(scene.placed(), "x-0/default r1:1; x-1/main r2:2");
  scene.state = pod("0", "gone") + pod("1", "");
  EXPECT_EQ(scene.placed(), "x-1/main r2:2");
}

TEST(KindsPlaced, RolesOfOneNameGetTwoPodSets) {
  const std::string ray = kind_of(
      "ray.io/v1", "RayCluster", "x",
      "headGroupSpec: {template: {" + kTraySpec +
          "}}, workerGroupSpecs: [{groupName: head, replicas: 1, template: {" + kTraySpec + "}}]");
  EXPECT_THAT((TreeScene{{2}, ray}.placed()),
              testing::MatchesRegex("x/head r1:1; x/head-..... r1:1"));
}

TEST(KindsPlaced, SubgroupsStayInARackAndAnExcludedLeaderGoesAnywhere) {
  EXPECT_EQ(
      (TreeScene{{2, 1, 2},
                 lws_of(1, "size: 5, subGroupPolicy: {subGroupSize: 2, type: LeaderExcluded}")}
           .placed()),
      "x-0/leader r2:1; x-0/segment-0 r1:2; x-0/segment-1 r3:2");
}

TEST(KindsPlaced, SegmentsAreWholeAndTheLowestComeFirst) {
  EXPECT_EQ((TreeScene{{4, 4, 2}, torch_of(10, 10)}.placed()),
            "x/worker-0 r1:4; x/worker-1 r2:4; x/worker-2 r3:2");
  EXPECT_EQ((TreeScene{{4, 4, 3}, torch_of(16, 4)}.placed()), "x/worker-0 r1:4; x/worker-1 r2:4");
  EXPECT_EQ((TreeScene{{4, 3}, torch_of(10, 8)}.placed()), "");
  EXPECT_EQ((TreeScene{{4}, torch_of(10, 2)}.placed()), "x/worker-0 r1:4");
}

TEST(KindsPlaced, AJobSmallerThanASegmentStaysInOneRack) {
  const std::string job =
      indexed_job("x", 3,
                  {{"kai.scheduler/segment-size", "4"},
                   {"kai.scheduler/segment-topology-required-placement", "rack"}});
  EXPECT_THAT((TreeScene{{2, 3}, job}.placed()), testing::EndsWith(" r2:3"));
  EXPECT_EQ((TreeScene{{2, 2}, job}.placed()), "");
  EXPECT_THAT((TreeScene{{2, 3}, torch_of(3, 3)}.run({"schedule"}).err),
              HasSubstr("has no effect on worker, which has only 3 pods"));
}

TEST(KindsPlaced, AThousandSegmentsReadBackAndKeepTheirNodes) {
  TreeScene scene{std::vector<int>(65, 64), torch_of(4160, 4160)};
  scene.state = scene.run({"schedule", "-o", "json"}).out;
  scene.gangs = lws_of(1, "size: 1");
  const Answer next = scene.run({"schedule"});
  EXPECT_THAT(next.out, HasSubstr("0 placed, 1 waits")) << next.err;
}

TEST(KindsPlaced, NoPartStartsBeforeThePodsOfAllPartsAreThere) {
  const ScenePods a{"a", 2};
  EXPECT_EQ((TreeScene{{5}, pod_group("g", {a, {"b", 0, 4, R"({"minMember": 3})"}})}.placed()), "");
  EXPECT_EQ((TreeScene{{2}, pod_group("g", {a, {"b", 3}})}.placed()), "");
  EXPECT_EQ((TreeScene{{5}, pod_group("g", {a, {"b", 3}})}.placed()), "g/a r1:2; g/b r1:3");
}

TEST(KindsPlaced, OtherReplicasMoveTheMinimaOrAreRefused) {
  const TreeScene scene{
      {5}, lws_of(1, "size: 4", "leaderworkerset.sigs.k8s.io/exclusive-topology: rack")};
  EXPECT_THAT(scene.run({"schedule", "--replicas", "2"}).out, HasSubstr("2 pods, 8 of 20 GPUs"));
  EXPECT_EQ(scene.run({"schedule", "--replicas", "6"}).exit, 6);
  EXPECT_THAT((TreeScene{{8}, torch_of(8, 8)}.run({"schedule", "--replicas", "2"}).out),
              HasSubstr("--replicas cannot resize segments"));
}

TEST(KindsPlaced, EachRayGroupNeedsItsMinimum) {
  const std::string group = ", replicas: 3, minReplicas: 1, template: {" + kTraySpec + "}}";
  const std::string ray = kind_of("ray.io/v1", "RayCluster", "x",
                                  "enableInTreeAutoscaling: true, autoscalerOptions: {resources: "
                                  "{}}, headGroupSpec: {template: {" +
                                      kTraySpec + "}}, workerGroupSpecs: [{groupName: a" + group +
                                      ", {groupName: b" + group + "]");
  EXPECT_EQ((TreeScene{{2}, ray}.placed()), "");
  EXPECT_EQ((TreeScene{{3}, ray}.placed()), "x/headgroup r1:1; x/a r1:1; x/b r1:1");
}

TEST(KindsPlaced, HyperNodesAreATopologyBesideTheOthers) {
  const auto tier = [](const std::string& name, const std::string& pattern) {
    return kind_of(
        "topology.volcano.sh/v1alpha1", "HyperNode", name,
        "tier: 1, members: [{type: Node, selector: {regexMatch: {pattern: '" + pattern + "'}}}]");
  };
  TreeScene scene{{2, 2, 1},
                  kind_of("batch.volcano.sh/v1alpha1", "Job", "x",
                          "networkTopology: {mode: hard, highestTierAllowed: 1}, tasks: [{name: t, "
                          "replicas: 3, template: {" +
                              kTraySpec + "}}]")};
  scene.state = tier("a", "r1") + tier("b", "^r[23]-.*$");
  EXPECT_EQ(scene.placed(), "x/t r2:2 r3:1");
  scene.gangs = lws_of(2, "size: 2", "leaderworkerset.sigs.k8s.io/exclusive-topology: rack");
  EXPECT_EQ(scene.placed(), "x-0/main r1:2; x-1/main r2:2");
}

TEST(KindsPlaced, PatchesSendPodsToTheNodesOfTheirRanks) {
  TreeScene scene{{4, 2}, torch_of(6, 6)};
  for (const std::string index : {"5", "0", "3"}) {
    scene.gangs += kind_of(
        "v1", "Pod",
        "p" + index +
            ", labels: {training.kubeflow.org/replica-type: worker, "
            "training.kubeflow.org/replica-index: '" +
            index +
            "'}, ownerReferences: [{apiVersion: kubeflow.org/v1, kind: PyTorchJob, name: x}]",
        "containers: [], schedulingGates: [{name: kueue.x-k8s.io/topology}, {name: other}]");
  }
  std::string found;
  for (const std::string& line : lines_of(scene.run({"schedule", "-o", "patch"}).out)) {
    const auto patch = nlohmann::json::parse(line);
    EXPECT_EQ(patch["patch"]["spec"]["schedulingGates"].dump(), R"([{"name":"other"}])");
    found += patch.value("pod", "") + " " + patch.value("order", "") + " " +
             patch["patch"]["spec"]["nodeSelector"].value("kubernetes.io/hostname", "") + ";";
  }
  EXPECT_EQ(found, "p5 rank r2-n02;p0 rank r1-n01;p3 rank r1-n04;");
}

TEST(KindsPlaced, CaseFilesLandWhereTheyShould) {
  const auto schedule = [](const std::string& file, const std::string& more) {
    return tessera({"schedule", "-C", case_file("nodes-gb200-two-racks.yaml.gz"), "-C", "-", "-f",
                    case_file(file + ".yaml.gz")},
                   more)
        .out;
  };
  const std::string flavor = kind_of("kueue.x-k8s.io/v1beta2", "ResourceFlavor", "f",
                                     "topologyName: default, nodeLabels: {kubernetes.io/os: "
                                     "linux}, tolerations: [{operator: Exists}]");
  EXPECT_THAT(schedule("mpijob-launcher-as-worker", flavor), HasSubstr("gb-r01-n[01-04,06-09]"));
  EXPECT_THAT(
      schedule("lws-two-styles", flavor),
      testing::AllOf(HasSubstr("n[01-04]"), HasSubstr("n[06-09]"), HasSubstr("n[10-11,13-14]")));
  const std::string binding =
      kind_of("grove.io/v1alpha1", "ClusterTopologyBinding", "dc-topology",
              "levels: [{domain: block, key: network.topology.nvidia.com/spine}, {domain: rack, "
              "key: nvidia.com/gpu.clique}]");
  EXPECT_THAT(schedule("grove-and-podgroup", binding), HasSubstr("34 pods, 128 of 135 GPUs"));
}

TEST(GroupCommand, ErrorsAreDataAndTheRestIsShown) {
  const Answer run =
      tessera({"group", "-f", "-", "-o", "json"}, torch_of(4, 9) + lws_of(2, "size: 2"));
  EXPECT_EQ(run.exit, 3);
  auto list = nlohmann::json::parse(run.out);
  EXPECT_EQ(list["items"][1].value("workload", ""), "default/leaderworkerset-x-1");
  EXPECT_EQ(list["items"][1].value("replica", 0), 1);
  list["errors"][0].erase("message");
  list["errors"][0].erase("file");
  EXPECT_EQ(
      list["errors"].dump(),
      R"([{"code":"InvalidValue","field":"spec.elasticPolicy.minReplicas","line":5,"object":)"
      R"({"apiVersion":"kubeflow.org/v1","kind":"PyTorchJob","name":"x","namespace":"default"},)"
      R"("value":"9"}])");
}

TEST(GroupCommand, YamlOfKueueAndKaiReadsBackAsValid) {
  for (const char* form : {"kueue", "kai"}) {
    const Answer written = tessera(
        {"group", "-f", case_file("05-lws-joint-group.yaml.gz"), "--as", form, "-o", "yaml"});
    const Answer read = tessera({"validate", "-f", "-"}, written.out);
    EXPECT_THAT(read.out, HasSubstr("objects are valid")) << written.out << read.err;
    EXPECT_FALSE(read.out.starts_with("0 "));
  }
}

TEST(GroupCommand, DrawsTreesAndRefusesFlagsThatExcludeEachOther) {
  EXPECT_THAT(tessera({"group", "-f", "-", "-o", "dot"}, torch_of(8, 4)).out,
              HasSubstr("g1 -> g3;"));
  EXPECT_EQ(tessera({"group", "-f", "-", "-o", "dot", "--pods"}).exit, 2);
  EXPECT_EQ(tessera({"group", "-f", "-", "--as", "kai", "--pods"}).exit, 2);
  EXPECT_EQ(tessera({"group", "-f", "-", "--only", "y"}, torch_of(8, 4)).exit, 4);
  EXPECT_THAT(tessera({"group", "-f", "-", "--pods"}, lws_of(1, "size: 1000000")).err,
              HasSubstr("--pods lists at most"));
}

TEST(GroupCommand, TakesItsRulesFromTheConfigurationAndViewShowsThem) {
  const Scratch folder;
  const std::string written =
      folder.file("a.yaml",
                  "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\nkinds: {defaultDialect: "
                  "KAI, segmentMinimum: Exact, kai: {defaultsPerType: [{typeName: PyTorchJob, "
                  "priorityName: build}]}}\n");
  const std::string viewed =
      folder.file("b.yaml", tessera({"config", "view", "--config", written}).out);
  EXPECT_THAT(tessera({"group", "-f", "-", "--as", "kai", "--config", viewed}, torch_of(8, 5)).out,
              testing::ContainsRegex("pg-x +default-queue +build +5 "));
}

}  // namespace

}  // namespace tessera::app_test
