// SPDX-License-Identifier: Apache-2.0
// Which groups and pods make the minimum of a gang tree, and what is said of trees that are wrong.
#include <gmock/gmock.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;

TEST(TreeMinimum, TakesTheGroupsThatTheQuotaAllows) {
  TreeScene scene{
      {18}, pod_group("g", {{"a", 3}, {"b", 1}, {"c", 2}}, {}, R"({"queue":"q","minSubGroup":2})")};
  scene.state =
      R"({"apiVersion":"scheduling.run.ai/v2","kind":"Queue","metadata":{"name":"q"},"spec":)"
      R"({"resources":{"cpu":{"limit":-1},"memory":{"limit":-1},"gpu":{"limit":12}}}})";
  EXPECT_EQ(scene.placed(), "g/b r1:1; g/c r1:2");
  EXPECT_THAT(scene.run({"explain", "g"}).out,
              HasSubstr("left out    group a fits, but its queue has no quota for it"));
  EXPECT_THAT(scene.run({"schedule", "-o", "json"}).out,
              HasSubstr(R"(\"leftOut\":\"a\",\"cause\":\"Quota\")"));
}

TEST(TreeMinimum, MayCountThePodsOfSeveralGroups) {
  const std::string one =
      R"({"minMember":1,"topologyConstraint":{"requiredTopologyLevel":"rack"}})";
  TreeScene scene{
      {2, 3, 2},
      pod_group("g", {{"a", 4, 4, one}, {"b", 2, 4, one}}, {{"tessera.dev/min-pods", "5"}})};
  EXPECT_EQ(scene.placed(), "g/a r2:3; g/b r1:2");
  scene.racks = {2, 2, 2};
  EXPECT_EQ(scene.placed(), "");
  EXPECT_THAT(scene.run({"explain", "g"}).out,
              HasSubstr("needs 5 pods: the cluster has room for 4"));
}

TEST(TreeMinimum, OfManyDifferentGroupsIsFoundOnALargeCluster) {
  std::vector<ScenePods> pod_sets;
  std::string children;
  for (int i = 1; i <= 100; ++i) {
    const std::string name = "g" + std::to_string(i);
    pod_sets.push_back({name, i, 0});
    children += R"(,{"required":"host","name":")" + name + R"(","podSets":[")" + name + R"("]})";
  }
  const TreeScene scene{
      std::vector(250, 18),
      tree_workload("g", pod_sets, R"({"children":[)" + children.substr(1) + "]}"),
      "search: {treeSteps: 150000}"};
  EXPECT_THAT(scene.run({"schedule"}).out, HasSubstr("5050/5050"));
}

void expect_invalid(const std::string& gang, const std::string& words) {
  const TreeScene scene{{4}, gang + indexed_job("other", 1)};
  const Answer run = scene.run({"validate"});
  EXPECT_EQ(run.exit, 3) << gang;
  EXPECT_THAT(run.out + run.err, testing::AllOf(HasSubstr("gangs.jsonl:1:"), HasSubstr(words)));
  EXPECT_THAT(scene.run({"schedule"}).out, HasSubstr("1 placed"));
}

TEST(TreeFaults, OfAnnotationsNameThePlaceAndTheRightWord) {
  for (const auto& [key, value, words] : std::vector<std::array<std::string, 3>>{
           {"tessera.dev/exclusive", "rak", "did you mean"},
           {"tessera.dev/exclusive", "", "must name a topology level"},
           {"tessera.dev/exclusive", "rack:Everone", "Everyone"},
           {"exclusive.tessera.dev/decod", "rack", "decode"},
           {"tessera.dev/spread", "rack:0", "LEVEL:GROUPS"},
           {"spread.tessera.dev/decode", "rack", "no child groups"},
           {"tessera.dev/balance", "rack", "different minima"},
           {"tessera.dev/min-pods", "99999999999999999999", "must be a number of pods"}}) {
    expect_invalid(pod_group("g", {{"decode", 2}, {"prefill"}}, {{key, value}}), words);
  }
}

TEST(TreeFaults, OfAKeyAreWarnedOf) {
  for (const std::string& gang : {pod_group("g", {{"a"}}, {{"tessera.dev/ballance", "rack"}}),
                                  indexed_job("j", 1, {{"tessera.dev/ballance", "rack"}})}) {
    EXPECT_THAT((TreeScene{{4}, gang}.run({"schedule"}).err),
                testing::ContainsRegex("did you mean [^ ]*balance"));
  }
}

TEST(TreeFaults, OfTheGroupsOfAWorkloadNameThePlace) {
  for (const auto& [groups, words] : std::map<std::string, std::string>{
           {"{", "must be a JSON object"},
           {std::string(100'000, '[') + std::string(100'000, ']'), "must be a JSON object"},
           {"{}", "pod set a is in no group"},
           {R"({"podSets":["a","a"]})", "is not the next"},
           {R"({"podSets":["a"],"minPod":1})", "minPods"},
           {R"({"podSets":["a"],"minPods":-1})", "0 or more"},
           {R"({"podSets":["a"],"required":"rak"})", "did you mean"},
           {R"({"podSets":["a"],"pods":{"a":["x"]}})", "2 pods"},
           {R"({"children":[{"podSets":["a"]}]})", "a name of its own"}}) {
    expect_invalid(tree_workload("g", {{"a", 2}}, groups), words);
  }
}

}  // namespace
}  // namespace tessera::app_test
