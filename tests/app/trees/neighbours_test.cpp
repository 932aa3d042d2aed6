// SPDX-License-Identifier: Apache-2.0
// Gangs that depend on other objects: owners of racks, PodGroups that templates name, base gangs.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;
using testing::Not;

const std::string kTray = "containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]";
const std::string kOwnsByLws = "leaderworkerset.sigs.k8s.io/exclusive-topology: rack";
const std::string kOwnsByJobSet = "alpha.jobset.sigs.k8s.io/exclusive-topology: rack";

/// `type`: the apiVersion, a blank and the kind.
std::string flow(const std::string& type, const std::string& metadata, const std::string& spec) {
  const std::size_t blank = type.find(' ');
  return "---\napiVersion: " + type.substr(0, blank) + "\nkind: " + type.substr(blank + 1) +
         "\nmetadata: {name: " + metadata + "}\nspec: {" + spec + "}\n";
}

std::string trays(const std::string& metadata = "", const std::string& spec = "") {
  return "{metadata: {" + metadata + "}, spec: {" + kTray + ", " + spec + "}}";
}

std::string pair_as_lws(const std::string& metadata) {
  return flow("leaderworkerset.x-k8s.io/v1 LeaderWorkerSet", metadata,
              "leaderWorkerTemplate: {size: 2, workerTemplate: " + trays() + "}");
}

std::string replicated(const std::string& name, int pods, const std::string& of_pods) {
  return "{name: " + name + ", template: {spec: {parallelism: " + std::to_string(pods) +
         ", template: " + of_pods + "}}}";
}

std::string pair_as_jobset(const std::string& metadata) {
  return flow("jobset.x-k8s.io/v1alpha2 JobSet", metadata,
              "replicatedJobs: [" + replicated("w", 2, trays()) + "]");
}

std::string owning_pod(const std::string& annotation, const std::string& metadata = "") {
  return flow("v1 Pod", "old, annotations: {" + annotation + "}, " + metadata,
              kTray + ", nodeName: r1-n01");
}

TEST(OwnedRacks, BoundPodsOwnThemWithoutTheirOwners) {
  const std::string lws = pair_as_lws("x, annotations: {" + kOwnsByLws + "}"),
                    of_job = "ownerReferences: [{apiVersion: batch/v1, kind: Job, name: j}]";
  const struct {
    const char* name;
    std::string state, gangs, placed;
  } cases[] = {
      {"a group", owning_pod(kOwnsByLws), lws, "x-0/main r2:2"},
      {"a subgroup", owning_pod("leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology: rack"),
       lws, "x-0/main r2:2"},
      {"another namespace", owning_pod(kOwnsByLws, "namespace: other"), lws, "x-0/main r1:2"},
      {"a JobSet of any namespace", owning_pod(kOwnsByJobSet, "namespace: other"), lws,
       "x-0/main r2:2"},
      {"only its child job is there",
       owning_pod(kOwnsByJobSet, of_job) + flow("batch/v1 Job", "j", "template: " + trays()), lws,
       "x-0/main r2:2"},
      {"a label that no node has", owning_pod(kOwnsByLws + "s"), lws, "x-0/main r1:2"},
      {"a plain job", owning_pod(kOwnsByLws),
       flow("batch/v1 Job", "x", "parallelism: 2, template: " + trays()), "x/main r1:2"},
  };
  for (const auto& c : cases)
    EXPECT_EQ((TreeScene{{3, 4}, c.gangs, "", "", c.state}.placed()), c.placed) << c.name;
}

TEST(OwnedRacks, AGangWaitsForThemAndVerifyKnowsThem) {
  TreeScene scene{{4}, pair_as_lws("x, annotations: {" + kOwnsByLws + "}")};
  scene.state = owning_pod("a: b");
  const std::string answer = scene.run({"schedule", "-o", "pods"}).out;
  scene.state = owning_pod(kOwnsByLws);
  EXPECT_THAT(scene.run({"schedule"}).out, HasSubstr("0 placed, 1 waits"));
  EXPECT_THAT(scene.run({"schedule", "-o", "json"}).out, HasSubstr("Exclusive"));
  EXPECT_THAT(scene.run({"verify", "--answer", Scratch().file("answer", answer)}).out,
              HasSubstr("shares its domain with pod default/old"));
  EXPECT_THAT(scene.run({"explain", "x"}).out, HasSubstr("pod/old finishes"));
  scene.state +=
      flow("v1 Pod", "other, annotations: {" + kOwnsByLws + "}", kTray + ", nodeName: r1-n02");
  EXPECT_THAT(scene.run({"explain", "x"}).out, Not(HasSubstr("start if pod/old finishes")));
}

TEST(OwnedRacks, ASetWithoutTheAnnotationBesideAnExclusiveOneIsNamed) {
  const auto warnings = [](const std::string& state, const std::string& gangs) {
    return TreeScene{{8}, gangs, "", "", state}.run({"schedule"}).err;
  };
  const std::string jobset = pair_as_jobset("old, annotations: {" + kOwnsByJobSet + "}"),
                    pod = owning_pod(kOwnsByLws, "labels: {leaderworkerset.sigs.k8s.io/name: old}"),
                    urgent = owning_pod(kOwnsByJobSet,
                                        "labels: {jobset.sigs.k8s.io/jobset-name: old, "
                                        "jobset.sigs.k8s.io/priority: '9'}");
  EXPECT_THAT(warnings(jobset, pair_as_jobset("x")),
              HasSubstr("default/jobset/x has no exclusive topology and default/jobset/old has"));
  EXPECT_THAT(warnings(pair_as_jobset("x"), jobset), HasSubstr("default/jobset/x has none"));
  EXPECT_THAT(warnings(pod, pair_as_lws("x")), HasSubstr("default/leaderworkerset/old has one"));
  EXPECT_THAT(warnings(pod, pair_as_lws("x, namespace: other")), Not(HasSubstr("exclusive")));
  EXPECT_THAT(warnings(urgent, pair_as_jobset("x")), Not(HasSubstr("exclusive")));
  EXPECT_THAT(warnings(pod, pair_as_jobset("x")), Not(HasSubstr("exclusive")));
}

struct NamedGroup {
  std::string group, of_pods;
};
const NamedGroup kNamedGroups[] = {
    {flow("scheduling.run.ai/v2alpha2 PodGroup", "g",
          "minMember: 3, topologyConstraint: {requiredTopologyLevel: rack}"),
     trays("annotations: {pod-group-name: g}", "schedulerName: kai-scheduler")},
    {flow("scheduling.k8s.io/v1alpha2 PodGroup", "g",
          "schedulingPolicy: {gang: {minCount: 3}}, schedulingConstraints: {topology: [{key: "
          "rack}]}"),
     trays("", "schedulingGroup: {podGroupName: g}")},
    {flow("scheduling.volcano.sh/v1beta1 PodGroup", "g",
          "minMember: 3, networkTopology: {highestTierAllowed: 1}"),
     trays("annotations: {scheduling.k8s.io/group-name: g}")},
};

TEST(NamedPodGroups, ThePodsThatTemplatesWillMakeAreMembers) {
  for (const auto& [group, of_pods] : kNamedGroups) {
    const std::string jobs[] = {flow("batch/v1 Job", "a", "parallelism: 3, template: " + of_pods),
                                flow("batch/v1 Job", "a", "parallelism: 2, template: " + of_pods) +
                                    flow("apps/v1 Deployment", "a", "template: " + of_pods),
                                flow("jobset.x-k8s.io/v1alpha2 JobSet", "a",
                                     "replicatedJobs: [" + replicated("u", 1, of_pods) + ", " +
                                         replicated("v", 2, of_pods) + "]")};
    for (const std::string& job : jobs) {
      EXPECT_EQ((TreeScene{{2, 3}, group + job}.placed()), "g/default r2:3") << group << job;
      EXPECT_EQ((TreeScene{{2, 3}, job, "", "", group}.placed()), "g/default r2:3") << group << job;
      EXPECT_EQ((TreeScene{{2, 2}, group + job}.placed()), "") << group << job;
    }
  }
}

/// Only one role of the JobSet names the PodGroup.
Answer schedule_partly_named(const NamedGroup& named) {
  const TreeScene scene{{1, 3},
                        named.group + flow("jobset.x-k8s.io/v1alpha2 JobSet",
                                           "a, annotations: {" + kOwnsByJobSet + "}",
                                           "replicatedJobs: [" + replicated("u", 3, named.of_pods) +
                                               ", " + replicated("v", 1, trays()) + "]")};
  return scene.run({"schedule"});
}

TEST(NamedPodGroups, OtherTemplatesAndOtherRequestsOfTheJobAreNotLost) {
  const Answer answer = schedule_partly_named(kNamedGroups[2]);
  EXPECT_THAT(answer.out, HasSubstr("2 placed"));
  EXPECT_THAT(answer.out, HasSubstr("pod/a-v-0-0"));
  EXPECT_THAT(answer.err, HasSubstr("the topology request of JobSet default/a"));
}

TEST(NamedPodGroups, AJobWithATopologyRequestAndItsNativeGroupAreOneGang) {
  const Answer answer = schedule_partly_named(kNamedGroups[1]);
  EXPECT_THAT(answer.out, HasSubstr("1 placed"));
  EXPECT_THAT(answer.out, HasSubstr("r1: r1-n01; r2: r2-n[01-03]"));
}

TEST(NamedPodGroups, AJobWithPodsOrAQueueIsNotReplaced) {
  const std::string label = "labels: {scheduling.x-k8s.io/pod-group: g",
                    group = flow("scheduling.x-k8s.io/v1alpha1 PodGroup", "g", "minMember: 1"),
                    spec = "parallelism: 3, template: " + trays(label + "}");
  const std::string pod = flow(
      "v1 Pod", "p, " + label + "}, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: a}]",
      kTray);
  EXPECT_EQ((TreeScene{{4}, group + flow("batch/v1 Job", "a", spec)}.placed()), "g/default r1:3");
  EXPECT_EQ((TreeScene{{4}, group + flow("batch/v1 Job", "a", spec) + pod}.placed()),
            "g/default r1:1");
  EXPECT_EQ(
      (TreeScene{{4},
                 group + flow("batch/v1 Job", "a, labels: {kueue.x-k8s.io/queue-name: q}", spec)}
           .placed()),
      "a/main r1:3");
}

std::string clique_set(int front, const std::string& more = "") {
  return flow("grove.io/v1alpha1 PodCliqueSet", "x",
              "template: {cliques: [{name: f, spec: {replicas: " + std::to_string(front) +
                  ", podSpec: {" + kTray + "}}}, {name: w, spec: {podSpec: {" + kTray +
                  "}}}], podCliqueScalingGroups: [{name: g, cliqueNames: [w], replicas: 4}], " +
                  more + "}");
}

TEST(ScaledGangs, WaitWhileTheirBaseGangDoes) {
  const TreeScene scene{{4}, clique_set(4)};
  EXPECT_EQ(scene.placed(), "");
  EXPECT_THAT(scene.run({"explain", "podcliqueset/x-0-g-0"}).out,
              HasSubstr("gated by its base gang podcliqueset/x-0"));
  const std::string out = TreeScene{{4}, clique_set(2)}.run({"schedule"}).out;
  EXPECT_THAT(out, HasSubstr("2 placed, 2 wait"));
  EXPECT_THAT(out, Not(HasSubstr("gated")));
}

TEST(ScaledGangs, MayLeaveThePreferredRackOfTheirSetAndAreNamed) {
  EXPECT_THAT((TreeScene{{2, 4}, clique_set(1, "topologyConstraint: {pack: {preferred: rack}}")}
                   .run({"schedule"})
                   .err),
              HasSubstr("spec.template.topologyConstraint across gangs"));
  EXPECT_THAT((TreeScene{{2, 4}, clique_set(1)}.run({"schedule"}).err),
              Not(HasSubstr("not honoured")));
}

}  // namespace
}  // namespace tessera::app_test
