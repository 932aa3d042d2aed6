// SPDX-License-Identifier: Apache-2.0
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <set>

#include "ingest/fields/field_errors.h"
#include "ingest/kinds/declared/path.h"
#include "output/views/tree_view.h"
#include "tests/ingest/load/loading.h"
#include "tests/output/views/grouped.h"

namespace tessera::test {
namespace {

using nlohmann::json;
using testing::HasSubstr;

const config::KindSettings kByKai = in_dialect(config::Dialect::kKai);

/// What the vectors compare of a tree, whatever the order.
json compared(json tree) {
  json out{{"pods", tree.value("pods", std::set<std::string>())}};
  for (const char* key : {"minPods", "minChildren", "topology"}) out[key] = tree[key];
  for (const json& child : tree["children"])
    out["children"][child["name"].get<std::string>()] = compared(child);
  return out;
}

std::multiset<std::string> trees_of(const Grouped& grouped) {
  std::multiset<std::string> all;
  for (const auto& gang : grouped.report.gangs)
    all.insert(compared(gang_tree_json(gang)["tree"]).dump());
  return all;
}

void expect_gangs(const Grouped& got, json wanted) {
  EXPECT_EQ(got.report.gangs.size(), wanted.size());
  for (json& gang : wanted) gang["tree"] = compared(gang["tree"]);
  for (const auto& shown : got.report.gangs) {
    json own = gang_tree_json(shown);
    own["tree"] = compared(own["tree"]);
    own["owner"] = shown.draft.header->kind + "/" + shown.draft.header->name;
    const auto same = std::find_if(wanted.begin(), wanted.end(), [&](const json& gang) {
      json both = own;
      both.update(gang);
      return both == own;
    });
    ASSERT_NE(same, wanted.end()) << own;
    wanted.erase(same);
  }
}

void expect_errors(const Grouped& got, const json& wanted) {
  std::multiset<std::string> own, right;
  for (const auto& [error, pods] : got.report.errors) {
    const std::string& object = error.where.object;
    const std::string kind = object.substr(0, object.find(' '));
    own.insert(ingest::fault_parts(error.message).code + kind + "/" +
               object.substr(object.find_last_of(" /") + 1) +
               (kind == "ResourceInterface" ? error.where.field : ""));
    EXPECT_GT(error.where.line, 0) << error.text();
  }
  for (const json& each : wanted)
    right.insert(each.value("code", "") + each.value("object", "") +
                 each.value("field", each["code"] == "Conflict" ? "spec.targetGVK" : ""));
  EXPECT_EQ(own, right);
}

TEST(InterfaceVectors, GiveTheirGangsAndErrorsInEitherOrderOfTheInput) {
  std::vector<json> vectors = vectors_of("resource-interface");
  EXPECT_EQ(vectors.size(), 94U);
  for (json& vector : vectors) {
    SCOPED_TRACE(vector["id"]);
    for (int turn = 0; turn < 2; ++turn) {
      const Grouped got(objects_of(vector), kByKai);
      expect_gangs(got, vector["expect"]["gangs"]);
      expect_errors(got, vector["expect"]["errors"]);
      EXPECT_TRUE(vector["expect"]["warnings"].empty() || !got.warnings().empty());
      std::reverse(vector["objects"].begin(), vector["objects"].end());
      std::swap(vector["objects"], vector["pods"]);
    }
  }
}

void expect_as_built_in(const std::string& name, const std::string& objects) {
  std::string document;
  std::getline(std::ifstream("examples/interfaces/" + name + ".yaml"), document, '\0');
  const Grouped declared(document + "---\n" + objects, kByKai), built_in(objects, kByKai);
  ASSERT_FALSE(declared.report.gangs.empty()) << name << declared.errors();
  EXPECT_TRUE(declared.report.gangs[0].draft.declared) << name << declared.errors();
  EXPECT_EQ(trees_of(declared), trees_of(built_in)) << name;
  EXPECT_EQ(declared.trees(), built_in.trees()) << name;
}

TEST(InterfaceExamples, GiveTheTreesOfTheBuiltInRules) {
  for (json& vector : vectors_of("resource-interface")) {
    if (!vector.contains("sameAsBuiltIn")) continue;
    const std::string name = vector["objects"][0]["metadata"]["name"];
    vector["objects"].erase(0);
    expect_as_built_in(name, objects_of(vector));
    vector.erase("pods");
    if (name != "leaderworkerset") expect_as_built_in(name, objects_of(vector));
  }
  const std::string segmented =
      "name: x, annotations: {kai.scheduler/segment-size: '4', kai.scheduler/topology: t, "
      "kai.scheduler/segment-topology-required-placement: rack}";
  for (const auto& [name, kind, roles] : std::vector<std::array<std::string, 3>>{
           {"pytorchjob", "PyTorchJob", "pytorchReplicaSpecs: {Master: {template: POD},"},
           {"xgboostjob", "XGBoostJob", "xgbReplicaSpecs: {Master: {template: POD},"},
           {"paddlejob", "PaddleJob", "paddleReplicaSpecs: {Master: {template: POD},"},
           {"mpijob", "MPIJob", "mpiReplicaSpecs: {Launcher: {template: POD},"},
           {"tfjob", "TFJob", "tfReplicaSpecs: {PS: {replicas: 2, template: POD},"},
           {"jaxjob", "JAXJob", "jaxReplicaSpecs: {"}}) {
    for (const std::string& metadata : {std::string("name: x"), segmented})
      expect_as_built_in(name,
                         manifest("kubeflow.org/v1 " + kind,
                                  roles + " Worker: {replicas: 10, template: POD}}", metadata));
  }
}

std::string document(const std::string& group, const std::string& more = "",
                     const std::string& target = "group: x.io, version: '*', kind: W") {
  return manifest("kai.scheduler/v1 ResourceInterface",
                  "targetGVK: {" + target + "}, gangScheduling: {" + more +
                      "podGroups: [{name: g, " + group + "}]}");
}
std::string owned_by(const std::string& name,
                     const std::string& owner = "apiVersion: x.io/v1, kind: W, name: x") {
  return "name: " + name + ", ownerReferences: [{" + owner + "}]";
}
std::string pod_with(const std::string& metadata, const std::string& spec = "") {
  return manifest("v1 Pod", spec + "containers: [{name: c}]", metadata);
}

TEST(InterfacePaths, FollowTheGrammar) {
  for (const auto& [text, keys] : std::map<std::string, std::string>{
           {".", ""},
           {R"(.["a.b"]."c d".e-f)", "a.b|c d|e-f|"},
           {R"(."\ud83d\ude00\u00e9\t\"")", "\xF0\x9F\x98\x80\xC3\xA9\t\"|"},
           {R"(."\ud83d")", "PathSyntax"},
           {R"(."\ude00")", "PathSyntax"},
           {R"(."\u12")", "PathSyntax"},
           {".a.[0]", "PathSyntax"},
           {".a[+1]", "PathSyntax"},
           {".a | .b", "PathSyntax"},
           {"$owner.a", "PathSyntax"},
           {".a[99999999999999999999]", "a||"}}) {
    const auto path = ingest::parse_path(text, {}, ingest::PathUse::kOwners);
    std::string got(path ? "" : ingest::code_of(path.error().message));
    for (const auto& step : path.value_or(ingest::Path()).steps) got += step.key + "|";
    EXPECT_EQ(got, keys) << text;
  }
}

TEST(Interfaces, NameTheFieldOfTheOwnerAndTheLineOfTheDocument) {
  const Grouped got(
      document("foreach: '.spec.parts[] as $p', podClassifier: {}, minReplicasPath: $p.size") +
      manifest("x.io/v1 W", "parts: [{size: many}]"));
  EXPECT_EQ(
      texts(got.loaded.errors),
      "in:10:17: W default/x: spec.parts[0].size: Invalid value: \"many\": must be a whole number "
      "from 0 to 2147483647 (ResourceInterface x, minReplicasPath in in:5) [NotAnInteger]\n");
}

TEST(Interfaces, TakeAVersionThatTheBuiltInRuleLacks) {
  const std::string cluster = manifest("ray.io/v9 RayCluster", "size: 3");
  EXPECT_THAT(Grouped(cluster).errors(), HasSubstr("is not a known version"));
  const Grouped got(cluster + document("replicasPath: .spec.size", "",
                                       "group: ray.io, version: v9, kind: RayCluster"));
  EXPECT_EQ(got.trees() + got.errors() + got.warnings(), "3/3");
}

TEST(Interfaces, ForAKindThatOwnsNoPodsAreNamed) {
  EXPECT_THAT(
      Grouped(document("minReplicas: 1", "", "group: '', version: v1, kind: Node")).warnings(),
      HasSubstr("has no effect"));
}

TEST(Interfaces, ReadTheLaterOfTwoEqualOwners) {
  const Grouped got(manifest("x.io/v1 W", "size: 3") + manifest("x.io/v1 W", "size: 5") +
                    document("replicasPath: .spec.size"));
  EXPECT_EQ(got.trees(), "5/5");
  EXPECT_THAT(got.warnings(), HasSubstr("twice"));
}

TEST(Interfaces, GroupByTheSpecOfPodsOrSayThatTheyCameTooLate) {
  const std::string rule = document("minReplicas: 1, groupBy: $pod.spec.subdomain");
  const std::string objects = manifest("x.io/v1 W", "") +
                              pod_with(owned_by("a"), "subdomain: p, ") +
                              pod_with(owned_by("b"), "subdomain: q, ");
  EXPECT_EQ(Grouped(objects + rule).trees(), "1[a]; 1[b]");
  std::string large =
      R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"z"},"spec":{"containers":[{"name":"c","args":[0)";
  for (int i = 0; i < 200'000; ++i) large += ",0";
  large += "]}]}}\n";
  EXPECT_THAT(Grouped(large + objects + rule).errors(), HasSubstr("give it first"));
  EXPECT_EQ(Grouped(rule + "---\n" + large + objects).errors(), "");
}

TEST(Interfaces, CountEachPodOnceWhenTheyHandOff) {
  const std::string job = "apiVersion: batch/v1, kind: Job, name: j";
  const ingest::Loaded loaded = load(
      "",
      document("minReplicas: 1, podClassifier: {matchLabels: {r: a}}", "unclassified: handoff, ") +
          manifest("x.io/v1 W", "") +
          manifest("batch/v1 Job", "parallelism: 2, template: POD", owned_by("j")) +
          manifest("batch/v1 Job", "template: POD", owned_by("idle")) +
          pod_with(owned_by("a", job) + ", labels: {r: a}") + pod_with(owned_by("b", job)));
  EXPECT_EQ(keys(loaded, loaded.to_place), "default/job-j default/w-x-g");
  for (const core::Workload& each : loaded.inventory.workloads) EXPECT_EQ(each.total_pods(), 1);
}

TEST(Interfaces, HoldAJobWhoseDeclaredOwnerIsAbsent) {
  const ingest::Loaded loaded =
      load(document("minReplicas: 1"), manifest("batch/v1 Job", "template: POD", owned_by("j")));
  EXPECT_THAT(loaded.inventory.workloads.at(0).held_by, HasSubstr("w/x"));
}

TEST(Interfaces, StopAForeachThatMultipliesWithoutEnd) {
  std::string group = "skipIfPath: [true], podClassifier: {}, minReplicas: 1";
  for (const char name : std::string("abcdefghijkl"))
    group = std::string("subgroups: [{componentName: c, foreach: .spec.l as $") + name + ", " +
            group + "}]";
  EXPECT_THAT(Grouped(document(group) + manifest("x.io/v1 W", "l: [0,1,2,3,4,5,6,7,8,9]")).errors(),
              HasSubstr("[TooMany]"));
}

}  // namespace

}  // namespace tessera::test
