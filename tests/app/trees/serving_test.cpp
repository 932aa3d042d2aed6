// SPDX-License-Identifier: Apache-2.0
// The replicas of a service and their siblings, in files (docs/guide/serving.md).
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test::serving_test {
namespace {

using nlohmann::json;
using testing::HasSubstr;
using testing::Not;
using Counts = std::map<std::string, int>;

constexpr int kInvalid = 3, kWaits = 7;
const std::string kRequired = "kueue.x-k8s.io/podset-required-topology",
                  kSpreading = "kueue.x-k8s.io/podset-topology-spreading";

std::string object(const std::string& version, const std::string& kind, const std::string& name,
                   const json& spec) {
  return json{{"apiVersion", version},
              {"kind", kind},
              {"metadata", {{"name", name}}},
              {"spec", spec}}
             .dump() +
         "\n";
}

json tray(const std::string& more = "{}") {
  json spec = json::parse(
      R"({"containers": [{"name": "m", "resources": {"limits": {"nvidia.com/gpu": "4"}}}]})");
  spec.merge_patch(json::parse(more));
  return spec;
}

std::string set_of(int replicas, const Annotations& annotations, const std::string& name = "llm") {
  const json pod{{"metadata", {{"annotations", annotations}, {"labels", {{"app", "chat"}}}}},
                 {"spec", tray()}};
  return object(
      "leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", name,
      {{"replicas", replicas}, {"leaderWorkerTemplate", {{"size", 2}, {"workerTemplate", pod}}}});
}

Annotations spread(const std::string& share, const std::string& mode = "Required",
                   const json& selectors = nullptr) {
  json value{{"workloadLabelSelectors", selectors}};
  value["rules"][0] = {
      {"topologyKey", "rack"}, {"maxShareAllowingPlacement", share}, {"enforcementMode", mode}};
  return {{kRequired, "rack"}, {kSpreading, value.dump()}};
}

std::string deployment(int replicas, const std::string& more) {
  const json pod{{"metadata", {{"labels", {{"app", "embed"}}}}}, {"spec", tray(more)}};
  return object("apps/v1", "Deployment", "embed", {{"replicas", replicas}, {"template", pod}});
}

const std::string kSelection =
    R"("topologyKey": "rack", "labelSelector": {"matchLabels": {"app": "embed"}})";

std::string skewed(int replicas, const std::string& fields) {
  return deployment(replicas,
                    R"({"topologySpreadConstraints": [{)" + kSelection + ", " + fields + "}]}");
}

/// Counts the pods whose line has `part`.
Counts pods_by_rack(const TreeScene& scene, const std::string& part = "") {
  Counts pods;
  for (const std::string& line :
       lines_of(scene.run({"schedule", "-o", "pods", "--no-headers", "--exit-zero"}).out)) {
    const std::size_t host = line.find("-n0");
    if (host != std::string::npos && line.find(part) != std::string::npos)
      ++pods[line.substr(host - 2, 2)];
  }
  return pods;
}

TEST(Spreading, TheShareDecidesHowManyRacksAreOpened) {
  const std::vector<int> racks(4, 9);
  EXPECT_EQ(pods_by_rack({racks, set_of(4, {{kRequired, "rack"}})}).size(), 1U);
  EXPECT_EQ(pods_by_rack({racks, set_of(4, spread("0.5"))}), (Counts{{"r1", 4}, {"r2", 4}}));
  // Each block has two racks, so each of them reaches the share with one replica.
  EXPECT_EQ(pods_by_rack({racks, set_of(4, spread("450m"))}).size(), 4U);
  EXPECT_EQ(pods_by_rack({racks, set_of(4, spread("0.1"))}).size(), 4U);
}

TEST(Spreading, OnlyARequiredRuleLetsAReplicaWait) {
  const TreeScene required{{8, 8}, set_of(3, spread("0.3"))};
  const Answer waits = required.run({"schedule", "-o", "wide"});
  EXPECT_EQ(waits.exit, kWaits);
  EXPECT_THAT(waits.out, HasSubstr("Spread"));
  EXPECT_THAT(required.run({"explain", "leaderworkerset/llm-2"}).out,
              HasSubstr("1 in r1 (not allowed), 1 in r2 (not allowed)"));
  EXPECT_EQ(pods_by_rack({{8, 8}, set_of(4, spread("0.3", "Preferred"))}),
            (Counts{{"r1", 4}, {"r2", 4}}));
}

TEST(Spreading, SelectorsReachOtherJobsButNoOtherNamespace) {
  const json selectors = json::parse(R"([{"key": "app", "operator": "In", "values": ["chat"]}])");
  const std::string first = set_of(1, spread("0.5", "Required", selectors));
  json second = json::parse(set_of(1, spread("0.5", "Required", selectors), "other"));
  EXPECT_EQ(pods_by_rack({{8, 8}, first + second.dump()}).size(), 2U);
  second["metadata"]["namespace"] = "elsewhere";
  EXPECT_EQ(pods_by_rack({{8, 8}, first + second.dump()}).size(), 1U);
  EXPECT_EQ(pods_by_rack({{8, 8}, first + set_of(1, spread("0.5"), "other")}).size(), 1U);
}

TEST(Spreading, AWrongRuleNamesItsField) {
  const std::string rule = R"({"topologyKey": "rack", "maxShareAllowingPlacement": "0.5")",
                    rules = R"({"rules": [)" + rule + "}]",
                    selecting = rules + R"(, "workloadLabelSelectors": [{"key": "a", )";
  const std::vector<std::pair<std::string, std::string>> faults{
      {"rules", "must be a JSON object"},
      {std::string(40'000, '['), "at most 32768 bytes"},
      {std::string(30'000, '['), "must be a JSON object"},
      {R"({"rules": []})", "rules: must be a list of one or two"},
      {R"({"rule": []})", "rules"},
      {R"({"rules": [)" + rule + "}, " + rule + "}]}", "rules[1].topologyKey: must differ"},
      {R"({"rules": [{"maxShareAllowingPlacement": "0.5"}]})", "rules[0].topologyKey"},
      {spread("1").at(kSpreading), "rules[0].maxShareAllowingPlacement"},
      {spread("0").at(kSpreading), "rules[0].maxShareAllowingPlacement"},
      {spread("half").at(kSpreading), "rules[0].maxShareAllowingPlacement"},
      {spread("0.5", "required").at(kSpreading), "rules[0].enforcementMode"},
      {selecting + R"("operator": "Gt"}]})", "workloadLabelSelectors[0].operator"},
      {selecting + R"("operator": "In"}]})", "workloadLabelSelectors[0].values"},
      {selecting + R"("operator": "In", "values": )" +
           json(std::vector<std::string>(256, "v")).dump() + "}]}",
       "at most 256 keys and values"}};
  for (const auto& [value, message] : faults) {
    const Answer answer =
        TreeScene{{2}, set_of(1, {{kRequired, "rack"}, {kSpreading, value}})}.run({"validate"});
    EXPECT_EQ(answer.exit, kInvalid) << message;
    EXPECT_THAT(answer.out + answer.err, testing::AllOf(HasSubstr(message), HasSubstr(kSpreading)));
  }
}

TEST(Spreading, NeedsALevelThatKeepsEachReplicaInOneDomain) {
  Annotations wide = spread("0.5");
  wide[kRequired] = "block";
  const Answer answer = TreeScene{{2, 2}, set_of(2, wide)}.run({"schedule", "-o", "wide"});
  EXPECT_EQ(answer.exit, kInvalid);
  EXPECT_THAT(answer.out + answer.err, HasSubstr("at least as narrow as rack"));
}

TEST(Spreading, TheShareOfARackIsOneOfItsBlock) {
  const auto node = [](const std::string& rack) {
    json made = json::parse(object("v1", "Node", rack + "-n01", json::object()));
    made["metadata"]["labels"] = {
        {"block", "b2"}, {"rack", rack}, {"kubernetes.io/hostname", rack + "-n01"}};
    made["status"] = json::parse(R"({"allocatable": {"nvidia.com/gpu": "16", "pods": "9"},
                                     "conditions": [{"type": "Ready", "status": "True"}]})");
    return made.dump() + "\n";
  };
  // The only rack of a block has all of its siblings, so it takes one replica.
  EXPECT_EQ(pods_by_rack({.racks = {8}, .gangs = set_of(4, spread("0.5")), .state = node("r2")}),
            (Counts{{"r1", 2}, {"r2", 2}}));
}

TEST(Spreading, APreferredRuleForALevelThatTheTopologyLacksIsSkipped) {
  for (const auto& [mode, exit] : {std::pair("Preferred", 0), {"Required", kInvalid}}) {
    Annotations rule = spread("0.5", mode);
    json value = json::parse(rule[kSpreading]);
    value["rules"][0]["topologyKey"] = "shelf";
    rule[kSpreading] = value.dump();
    EXPECT_EQ((TreeScene{{8}, set_of(2, rule)}.run({"schedule"}).exit), exit);
  }
}

TEST(SpreadConstraint, OverHostnamesAllowsSeveralPodsOnANode) {
  const auto placed = [](const std::string& fields, const std::string& more = "") {
    const std::string spec =
        R"({"containers": [{"name": "m", "resources": {"limits": {"nvidia.com/gpu": "1"}}}],
      "topologySpreadConstraints": [{"topologyKey": "kubernetes.io/hostname", "maxSkew": 1,
      "labelSelector": {"matchLabels": {"app": "embed"}}, "whenUnsatisfiable": "DoNotSchedule")" +
        fields + "}]" + more + "}";
    return pods_by_rack({{1, 1}, deployment(6, spec)});
  };
  const std::string with_volume =
      R"(, "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}])";
  EXPECT_EQ(placed(""), (Counts{{"r1", 3}, {"r2", 3}}));
  EXPECT_EQ(placed(R"(, "minDomains": 2)"), (Counts{{"r1", 3}, {"r2", 3}}));
  EXPECT_EQ(placed(R"(, "minDomains": 2)", with_volume), (Counts{{"r1", 1}, {"r2", 1}}));
}

TEST(SpreadConstraint, FollowsKubernetes) {
  const std::string must = R"("whenUnsatisfiable": "DoNotSchedule", "maxSkew": )";
  EXPECT_EQ(pods_by_rack({{8, 8, 8}, skewed(6, must + "1")}),
            (Counts{{"r1", 2}, {"r2", 2}, {"r3", 2}}));
  EXPECT_EQ(pods_by_rack({{8, 1}, skewed(6, must + "2")}), (Counts{{"r1", 3}, {"r2", 1}}));
  EXPECT_EQ(pods_by_rack({{8, 8}, skewed(6, must + R"(1, "minDomains": 3)")}),
            (Counts{{"r1", 1}, {"r2", 1}}));
  EXPECT_EQ(
      pods_by_rack({{8, 1}, skewed(6, R"("whenUnsatisfiable": "ScheduleAnyway", "maxSkew": 1)")}),
      (Counts{{"r1", 5}, {"r2", 1}}));
}

TEST(SpreadConstraint, ADeadRackCountsUnlessTaintsAreHonored) {
  const std::string must = R"("whenUnsatisfiable": "DoNotSchedule", "maxSkew": 1)";
  EXPECT_EQ(pods_by_rack({.racks = {8, 1}, .gangs = skewed(3, must), .down = "r2-n01"}),
            (Counts{{"r1", 1}}));
  EXPECT_EQ(pods_by_rack({.racks = {8, 1},
                          .gangs = skewed(3, must + R"(, "nodeTaintsPolicy": "Honor")"),
                          .down = "r2-n01"}),
            (Counts{{"r1", 3}}));
}

TEST(SpreadConstraint, AGangHasAtMostEightRules) {
  json constraints;
  for (int skew = 1; skew <= 9; ++skew) {
    constraints.push_back(json::parse("{" + kSelection + "}"));
    constraints.back()["maxSkew"] = skew;
    const TreeScene scene{{2},
                          deployment(1, json{{"topologySpreadConstraints", constraints}}.dump())};
    EXPECT_EQ(scene.run({"schedule"}).exit, skew <= 8 ? 0 : kInvalid);
  }
}

TEST(AntiAffinityByRack, LeavesOneReplicaInEachRack) {
  const std::string apart = deployment(3, R"({"affinity": {"podAntiAffinity": {
    "requiredDuringSchedulingIgnoredDuringExecution": [{)" +
                                              kSelection + "}]}}}");
  EXPECT_EQ(pods_by_rack({{4, 4}, apart}), (Counts{{"r1", 1}, {"r2", 1}}));
  EXPECT_THAT((TreeScene{{4, 4}, apart}.run({"schedule"}).err), Not(HasSubstr("not honoured")));
}

/// It has a prefill tray, and decode replicas of a leader and `workers` more trays.
std::string clique_set(int workers, int replicas, int least, const json& pod,
                       json more = json::object()) {
  for (const auto& [name, pods] : Counts{{"prefill", 1}, {"lead", 1}, {"work", workers}}) {
    more["cliques"].push_back(
        {{"name", name}, {"spec", {{"roleName", name}, {"replicas", pods}, {"podSpec", pod}}}});
  }
  more["podCliqueScalingGroups"][0] = {{"name", "decode"},
                                       {"cliqueNames", json::array({"lead", "work"})},
                                       {"replicas", replicas},
                                       {"minAvailable", least}};
  return object("grove.io/v1alpha1", "PodCliqueSet", "chat", {{"replicas", 1}, {"template", more}});
}

TEST(ScaledGang, StaysInTheRackThatItsSetRequires) {
  const json rack = json::parse(
      R"({"topologyConstraint": {"topologyName": "fabric", "pack": {"required": "rack"}}})");
  EXPECT_EQ(pods_by_rack({{3, 5}, clique_set(1, 2, 1, tray(), rack)}), (Counts{{"r2", 5}}));
  const Answer full = TreeScene{{3, 3}, clique_set(1, 2, 1, tray(), rack)}.run({"schedule"});
  EXPECT_EQ(full.exit, kWaits);
  EXPECT_THAT(full.out, HasSubstr("TopologyFit"));
}

TEST(Replica, IsNotCutAcrossNvlinkDomains) {
  const std::string domain = object(
      "resource.nvidia.com/v1beta1", "ComputeDomain", "link",
      json::parse(R"({"numNodes": 0, "channel": {"resourceClaimTemplate": {"name": "c"}}})"));
  const json pod = tray(R"({"resourceClaims": [{"name": "c", "resourceClaimTemplateName": "c"}]})");
  const TreeScene scene{{9, 9}, domain + clique_set(3, 3, 3, pod)};
  for (const char* replica : {"decode-0", "decode-1", "decode-2"})
    EXPECT_THAT(pods_by_rack(scene, replica), testing::ElementsAre(testing::Pair(testing::_, 4)));
}

std::string pods_of(const std::string& owner, const std::vector<std::string>& components) {
  const json parent = json::parse(owner);
  std::string lines;
  for (std::size_t i = 0; i < components.size(); ++i) {
    json pod = json::parse(object("v1", "Pod", "p" + std::to_string(i), tray()));
    pod["metadata"]["annotations"][kRequired] = "rack";
    pod["metadata"]["labels"]["rbg.workloads.x-k8s.io/component-name"] = components[i];
    pod["metadata"]["ownerReferences"][0] = {{"apiVersion", parent["apiVersion"]},
                                             {"kind", parent["kind"]},
                                             {"name", parent["metadata"]["name"]},
                                             {"controller", true}};
    lines += pod.dump() + "\n";
  }
  return owner + lines;
}

TEST(UnreadOwner, GetsAWarningUntilItsExampleDocumentMakesAGang) {
  const json pod{{"metadata", {{"annotations", {{kRequired, "rack"}}}}}, {"spec", tray()}};
  json instance;
  instance["components"] = {{{"name", "leader"}, {"size", 1}, {"template", pod}},
                            {{"name", "worker"}, {"size", 2}, {"template", pod}}};
  for (const auto& [file, owner] : std::map<std::string, std::string>{
           {"roleinstance", object("workloads.x-k8s.io/v1alpha2", "RoleInstance", "r", instance)},
           {"podset", object("orchestration.aibrix.ai/v1alpha1", "PodSet", "r",
                             {{"podGroupSize", 3}, {"template", pod}})}}) {
    const std::string gangs = pods_of(owner, {"leader", "worker", "worker"});
    EXPECT_THAT((TreeScene{{2, 2, 3}, gangs}.run({"schedule"}).err),
                HasSubstr("add a ResourceInterface"));
    const std::vector<std::string> words{"schedule", "--interface",
                                         source_file("examples/interfaces/" + file + ".yaml")};
    const Answer placed = TreeScene{{2, 2, 3}, gangs}.run(words);
    EXPECT_THAT(placed.out, HasSubstr("r3-n[01-03]")) << placed.err;
    EXPECT_THAT(placed.err, Not(HasSubstr("ResourceInterface")));
    EXPECT_NE((TreeScene{{2, 2}, gangs}.run(words).exit), 0);
  }
}

TEST(RandomGroupNames, OnlyMissingGroupsAreAdded) {
  json set = json::parse(set_of(2, {})), pod = json::parse(object("v1", "Pod", "llm-x", tray()));
  set["spec"]["groupIdentity"] = "Hash";
  const std::string key = "leaderworkerset.sigs.k8s.io/";
  pod["metadata"]["labels"] = {
      {key + "name", "llm"}, {key + "group-index", "3b7fd016"}, {key + "worker-index", "0"}};
  const Answer answer = tessera({"group", "-f", "-"}, set.dump() + "\n" + pod.dump());
  EXPECT_THAT(answer.out, testing::AllOf(HasSubstr("llm-0 "), HasSubstr("llm-3b7fd016"),
                                         Not(HasSubstr("llm-1 "))));
  EXPECT_THAT(answer.err, Not(HasSubstr("groupIdentity")));
}

}  // namespace
}  // namespace tessera::app_test::serving_test
