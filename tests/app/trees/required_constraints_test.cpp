// SPDX-License-Identifier: Apache-2.0
// Required affinity with several terms, and minima that must not be lowered in silence.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test::required_constraints_test {
namespace {

using nlohmann::json;
using testing::HasSubstr;
using testing::Not;

constexpr int kInvalid = 3, kNever = 6, kWaits = 7;

std::string patched(const std::string& line, const std::string& patch) {
  json object = json::parse(line);
  object.merge_patch(json::parse(patch));
  return object.dump() + "\n";
}

std::string job_with_terms(const std::string& name, int pods, const std::vector<std::string>& keys,
                           const Annotations& annotations = {}) {
  json job = json::parse(indexed_job(name, pods, annotations));
  json& pod = job["spec"]["template"];
  pod["metadata"]["labels"]["app"] = "serve";
  for (const std::string& key : keys) {
    pod["spec"]["affinity"]["podAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
        .push_back(
            {{"labelSelector", {{"matchLabels", {{"app", "serve"}}}}}, {"topologyKey", key}});
  }
  return job.dump() + "\n";
}

/// There is no Topology. The labels `hall`, `row` and `shelf` divide 12 nodes into 1, 2 and 4.
Answer without_topology(const std::string& gangs) {
  std::string nodes;
  for (int n = 0; n < 12; ++n) {
    json node = json::parse(R"({"apiVersion": "v1", "kind": "Node", "status": {
      "allocatable": {"nvidia.com/gpu": "4", "pods": "110"},
      "conditions": [{"type": "Ready", "status": "True"}]}})");
    const std::string name = "n" + std::to_string(n);
    node["metadata"] = {{"name", name},
                        {"labels",
                         {{"hall", "h"},
                          {"row", std::to_string(n / 6)},
                          {"shelf", std::to_string(n / 3)},
                          {"kubernetes.io/hostname", name}}}};
    nodes += node.dump() + "\n";
  }
  return tessera({"schedule", "-C", Scratch().file("nodes.jsonl", nodes), "-f", "-"}, gangs);
}

TEST(RequiredAffinity, TheNarrowestTermHoldsInEachOrderAndBesideOtherRequests) {
  const std::string kueue = "kueue.x-k8s.io/podset-";
  std::vector<std::string> keys{"hall", "row", "shelf"};
  do {
    for (const Annotations& other :
         {Annotations{}, Annotations{{kueue + "required-topology", "row"}},
          Annotations{{kueue + "preferred-topology", "row"}},
          Annotations{{kueue + "unconstrained-topology", "true"}},
          Annotations{{"kai.scheduler/topology-required-placement", "row"}}}) {
      SCOPED_TRACE(job_with_terms("j", 3, keys, other));
      const Answer fits = without_topology(job_with_terms("j", 3, keys, other));
      EXPECT_EQ(fits.exit, 0) << fits.out;
      EXPECT_THAT(fits.err, Not(HasSubstr("not honoured")));
      EXPECT_EQ(without_topology(job_with_terms("j", 4, keys, other)).exit, kNever);
    }
  } while (std::next_permutation(keys.begin(), keys.end()));
}

TEST(RequiredAffinity, AKeyThatIsNoLevelStopsAGangButNotALonePod) {
  const Answer gang = TreeScene{{4}, job_with_terms("j", 2, {"rack", "aisle"})}.run({"schedule"});
  EXPECT_EQ(gang.exit, kInvalid);
  EXPECT_THAT(gang.out, HasSubstr("the topologyKey aisle is no level of topology fabric"));
  const Answer pod = TreeScene{{4}, job_with_terms("j", 1, {"aisle"})}.run({"schedule"});
  EXPECT_EQ(pod.exit, 0);
  EXPECT_THAT(pod.err, HasSubstr("not honoured: pod affinity"));
}

TEST(RequiredAffinity, GangsOfANamespaceWithOneSelectorShareADomain) {
  const std::string first = job_with_terms("a", 2, {"rack"});
  EXPECT_EQ((TreeScene{{2, 2}, first + job_with_terms("b", 2, {"rack"})}.run({"schedule"}).exit),
            kWaits);
  EXPECT_EQ((TreeScene{{2, 2}, first + job_with_terms("x/b", 2, {"rack"})}.run({"schedule"}).exit),
            0);
}

TEST(PodGroupMinimum, AboveTheSumOfItsSubgroupsCountsPodsUnlessKaiWroteIt) {
  const std::string gangs =
      pod_group("g", {{"a", 2}, {"b", 3, 4, R"({"minMember": 0})"}}, {}, R"({"minMember": 4})");
  EXPECT_EQ((TreeScene{{3}, gangs}.run({"schedule"}).exit), kNever);
  EXPECT_EQ((TreeScene{{4}, gangs}.placed()), "g/a r1:2; g/b r1:2");
  const std::size_t pods = gangs.find('\n');
  const std::string owned = patched(gangs.substr(0, pods), R"({"metadata": {"ownerReferences": [
    {"apiVersion": "example.com/v1", "kind": "Thing", "name": "t", "uid": "1"}]}})");
  const Answer answer = TreeScene{{3}, owned + gangs.substr(pods + 1)}.run({"schedule"});
  EXPECT_EQ(answer.exit, 0);
  EXPECT_THAT(answer.err, HasSubstr("tessera.dev/min-pods"));
}

std::string native(const std::string& kind, const std::string& name, const std::string& spec) {
  return patched(R"({"apiVersion": "scheduling.k8s.io/v1alpha3"})",
                 R"({"kind": ")" + kind + R"(", "metadata": {"name": ")" + name +
                     R"("}, "spec": )" + spec + "}");
}

const char* const kMember = R"({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},)"
                            R"("spec": {"containers": [{"name": "c"}],)"
                            R"("schedulingGroup": {"podGroupName": "g"}}})"
                            "\n";

TEST(NativeMinimum, ACompositeWaitsForItsChildren) {
  const std::string two =
      native("CompositePodGroup", "c", R"({"schedulingPolicy": {"gang": {"minGroupCount": 2}}})");
  const std::string child = native("PodGroup", "g", R"({"parentCompositePodGroupName": "c",
    "schedulingPolicy": {"gang": {"minCount": 1}}})");
  EXPECT_EQ((TreeScene{{4}, two}.run({"schedule"}).exit), kWaits);
  const Answer answer = TreeScene{{4}, two + child + kMember}.run({"schedule"});
  EXPECT_EQ(answer.exit, kWaits);
  EXPECT_THAT(answer.out, HasSubstr("has 1 of the 2 child groups"));
}

TEST(NativeMinimum, OfAPodGroupIsRequiredAndPositive) {
  for (const std::string gang : {"{}", R"({"minCount": 0})"}) {
    const std::string group =
        native("PodGroup", "g", R"({"schedulingPolicy": {"gang": )" + gang + "}}");
    const Answer answer = TreeScene{{4}, group + kMember}.run({"schedule"});
    EXPECT_EQ(answer.exit, kInvalid);
    EXPECT_THAT(answer.out, HasSubstr("spec.schedulingPolicy.gang.minCount"));
  }
}

TEST(NativeMinimum, AJobWithTheBasicPolicyIsToldThatItStartsWhole) {
  const std::string job = patched(
      indexed_job("j", 2), R"({"spec": {"scheduling": {"schedulingPolicy": {"basic": {}}}}})");
  EXPECT_THAT((TreeScene{{4}, job}.run({"schedule"}).err),
              HasSubstr("schedulingPolicy.basic (the pods start together)"));
}

TEST(Advice, AnOverrideWithTwoSlashesLeadsToOneThatHolds) {
  const auto with_key = [](const std::string& key) {
    const std::string patch = R"({"metadata": {"annotations": {")" + key + R"(": "rack"}}})";
    return TreeScene{{3, 3}, patched(indexed_job("j", 4), patch)}.run({"schedule"});
  };
  const std::string ours = "topology-required.kai.scheduler/root";
  EXPECT_THAT(with_key("kai.scheduler/topology-required/.root").err, HasSubstr("write " + ours));
  EXPECT_EQ(with_key(ours).exit, kNever);
}

TEST(Advice, ATaintOnTheSelectedNodesIsTheReasonEvenIfMoreNodesAreNotSelected) {
  TreeScene scene{{4}, patched(indexed_job("j", 1), R"({"spec": {"template": {"spec": {
    "nodeSelector": {"model": "gb200"}}}}})")};
  scene.state = patched("{}", R"({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "t",
    "labels": {"block": "b", "rack": "r", "kubernetes.io/hostname": "t", "model": "gb200"}},
    "spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]},
    "status": {"allocatable": {"nvidia.com/gpu": "4", "pods": "9"},
               "conditions": [{"type": "Ready", "status": "True"}]}})");
  EXPECT_THAT(scene.run({"schedule"}).out, HasSubstr("Taint: pod set main does not tolerate"));
}

}  // namespace
}  // namespace tessera::app_test::required_constraints_test
