// SPDX-License-Identifier: Apache-2.0
// The fields of the newest LeaderWorkerSet, JobSet, Deployment, Grove, Kueue and Volcano, in files.
#include <gmock/gmock.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test::newer_apis_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr int kInvalid = 3, kNever = 6, kWaits = 7;
const std::string kTray = "containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]",
                  kInRack = "schedulingConstraints: {topology: [{key: rack}]}",
                  kOwnsRack = "type: ExclusiveTopology, topology: rack";

std::string object(const std::string& type, const std::string& spec,
                   const std::string& metadata = "") {
  return "---\n{apiVersion: " + type + ", metadata: {name: s, " + metadata + "}, spec: {" + spec +
         "}}\n";
}

std::string group_of(int size, const std::string& more = "") {
  return "leaderWorkerTemplate: {size: " + std::to_string(size) + ", workerTemplate: {spec: {" +
         kTray + "}}, " + more + "}, ";
}

std::string lws(const std::string& spec, const std::string& metadata = "") {
  return object("leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet", spec, metadata);
}

std::string disaggregated(const std::string& role, const std::string& metadata = "") {
  return object("disaggregatedset.x-k8s.io/v1, kind: DisaggregatedSet",
                "roles: [{name: r, " + role + "}]", metadata);
}

Answer schedule(const std::vector<int>& racks, const std::string& gangs) {
  return TreeScene{racks, gangs, "", "alias: rack"}.run({"schedule", "-o", "wide"});
}

TEST(PlacementPolicy, MeansWhatTheAnnotationsMean) {
  const std::string subgroups = group_of(4, "subGroupPolicy: {subGroupSize: 2}");
  for (const auto& [field, spec, annotation] :
       {std::tuple(kOwnsRack, group_of(2) + "replicas: 2, ", "exclusive"),
        {"subGroup: {" + kOwnsRack + "}", subgroups, "subgroup-exclusive"}}) {
    const std::string placed =
        TreeScene{{4, 4}, lws(spec + "placementPolicy: {" + field + "}")}.placed();
    EXPECT_THAT(placed, AllOf(HasSubstr("r1:"), HasSubstr("r2:")));
    const std::string older = lws(spec, "annotations: {leaderworkerset.sigs.k8s.io/" +
                                            std::string(annotation) + "-topology: rack}");
    EXPECT_EQ(placed, (TreeScene{{4, 4}, older}.placed()));
  }
  EXPECT_EQ(schedule({1, 1}, lws(group_of(2) + "placementPolicy: {type: None}")).exit, 0);
}

TEST(PlacementPolicy, IsRefusedIfItIsIncompleteOrContradictsTheAnnotation) {
  EXPECT_EQ(schedule({4}, lws(group_of(2) + "placementPolicy: {type: ExclusiveTopology}")).exit,
            kInvalid);
  EXPECT_EQ(schedule({4}, lws(group_of(2) + "placementPolicy: {type: Exclusive}")).exit, kInvalid);
  EXPECT_EQ(
      schedule({4}, lws(group_of(2) + "placementPolicy: {" + kOwnsRack + "}",
                        "annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: block}"))
          .exit,
      kInvalid);
}

TEST(PlacementPolicy, HoldsInADisaggregatedSetOrIsRefused) {
  const std::string role = "spec: {" + group_of(2, "subGroupPolicy: {subGroupSize: 1}");
  EXPECT_EQ(schedule({1, 1}, disaggregated(role + "placementPolicy: {" + kOwnsRack + "}}")).exit,
            kNever);
  EXPECT_EQ(
      schedule({1, 1}, disaggregated(role + "scheduling: {replica: {" + kInRack + "}}}")).exit,
      kNever);
  EXPECT_EQ(
      schedule({1, 1}, disaggregated(role + "placementPolicy: {subGroup: {" + kOwnsRack + "}}}"))
          .exit,
      kInvalid);
}

TEST(LwsScheduling, ALevelHoldsForAllReplicasForEachOrForItsWorkers) {
  const std::string pairs = group_of(2) + "replicas: 2, ",
                    led = group_of(3, "leaderTemplate: {spec: {" + kTray + "}}");
  EXPECT_EQ(schedule({2, 2}, lws(pairs + "scheduling: {" + kInRack + "}")).exit, kWaits);
  EXPECT_EQ(schedule({2, 4}, lws(pairs + "scheduling: {" + kInRack + "}")).exit, 0);
  EXPECT_EQ(schedule({2, 2}, lws(pairs + "scheduling: {replica: {" + kInRack + "}}")).exit, 0);
  EXPECT_EQ(schedule({2, 1}, lws(led + "scheduling: {replica: {" + kInRack + "}}")).exit, kNever);
  EXPECT_EQ(schedule({2, 1}, lws(led + "scheduling: {replica: {worker: {" + kInRack + "}}}")).exit,
            0);
  EXPECT_EQ(
      schedule({1, 1, 1}, lws(led + "scheduling: {replica: {worker: {" + kInRack + "}}}")).exit,
      kNever);
}

TEST(AutoComputeDomain, KeepsAReplicaOrASliceInOneRack) {
  const std::string own = "annotations: {leaderworkerset.sigs.k8s.io/auto-compute-domain: enabled}",
                    of_slice =
                        "annotations: {disaggregatedset.x-k8s.io/auto-compute-domain: enabled}",
                    pairs = "spec: {" + group_of(2) + "replicas: 2}";
  EXPECT_EQ(schedule({3, 3}, lws(group_of(2) + "replicas: 3")).exit, 0);
  EXPECT_EQ(schedule({3, 3}, lws(group_of(2) + "replicas: 3", own)).exit, kWaits);
  const std::string busy = object("v1, kind: Pod", kTray + ", nodeName: r1-n01");
  const auto exit_beside_pod = [&](const std::vector<int>& racks, const std::string& set) {
    return TreeScene{.racks = racks, .gangs = set, .rack_level = "alias: rack", .state = busy}
        .run({"schedule"})
        .exit;
  };
  EXPECT_EQ(exit_beside_pod({4, 2}, disaggregated(pairs, of_slice)), kWaits);
  EXPECT_EQ(exit_beside_pod({4, 2}, disaggregated(pairs + ", metadata: {" + own + "}")), 0);
  EXPECT_EQ(exit_beside_pod({2, 3}, disaggregated(pairs + ", metadata: {" + own + "}")), kWaits);
  EXPECT_EQ(exit_beside_pod({2, 3}, disaggregated(pairs)), 0);
}

TEST(SubRoles, TheirReplicasReplaceThoseOfTheRole) {
  const std::string role =
      "subRoles: [{name: a, replicas: 2}, {name: b}], spec: {" + group_of(2) + "replicas: 9}";
  EXPECT_THAT(schedule({8}, disaggregated(role)).out, HasSubstr("6/6"));
}

TEST(DeploymentScheduling, MakesOneGangOfItsPods) {
  const auto deployment = [](const std::string& scheduling) {
    return object("apps/v1, kind: Deployment", "replicas: 4, template: {spec: {" + kTray +
                                                   "}}, scheduling: {" + scheduling + "}");
  };
  EXPECT_EQ(schedule({3, 3}, deployment("schedulingPolicy: {gang: {}}, " + kInRack)).exit, kNever);
  EXPECT_THAT(
      schedule({3, 3}, deployment("schedulingPolicy: {gang: {minCount: 2}}, " + kInRack)).out,
      HasSubstr("3/4"));
  EXPECT_THAT(schedule({3, 3}, deployment(kInRack)).out, HasSubstr("3/4"));
  EXPECT_THAT(schedule({3, 3}, deployment("schedulingPolicy: {basic: {}}")).out,
              HasSubstr("4 placed"));
}

TEST(UnknownField, MakesAGangInvalidOnlyIfItNamesALevel) {
  const std::string workload = "podSets: [{name: a, count: 1, template: {spec: {" + kTray + "}}, ";
  for (const std::string& each : {lws(group_of(2) + "somethingNew: [{level: rack}]"),
                                  lws(group_of(2) + "somethingNew: rack", "resourceVersion: '1'"),
                                  object("kueue.x-k8s.io/v1beta2, kind: Workload",
                                         workload + "topologyRequest: {somethingNew: rack}}]")}) {
    const Answer answer = schedule({4}, each);
    EXPECT_EQ(answer.exit, kInvalid) << each;
    EXPECT_THAT(answer.out + answer.err, AllOf(HasSubstr("somethingNew"),
                                               HasSubstr("this version of Tessera does not know")));
  }
  const Answer other =
      schedule({4}, lws(group_of(2) + "somethingNew: shelf", "resourceVersion: '1'"));
  EXPECT_EQ(other.exit, 0);
  EXPECT_THAT(other.err, HasSubstr("spec.somethingNew: unknown key"));
}

TEST(NewerVersions, OfGroveAndJobSetAreRead) {
  const std::string set =
                        "template: {cliques: [{name: c, topologyConstraint: {pack: {required: "
                        "rack}}, spec: {replicas: 2, podSpec: {" +
                        kTray + "}}}]}",
                    jobs = "replicatedJobs: [{name: w, template: {spec: {template: {spec: {" +
                           kTray + "}}}}}]";
  EXPECT_EQ(schedule({1, 1}, object("grove.io/v1beta1, kind: PodCliqueSet", set)).exit, kNever);
  EXPECT_THAT(schedule({1}, object("jobset.x-k8s.io/v1, kind: JobSet", jobs)).out,
              HasSubstr("1 placed"));
  const std::string complete =
      object("jobset.x-k8s.io/v1, kind: JobSet",
             jobs + "}, status: {conditions: [{type: Complete, status: 'True'}]");
  EXPECT_THAT(schedule({1}, complete).out, Not(HasSubstr("1 placed")));
}

TEST(EffectiveQuotas, ReplaceTheSpecUnlessTheyAreInactive) {
  const auto groups = [](int gpus) {
    return "resourceGroups: [{coveredResources: [nvidia.com/gpu], flavors: [{name: s, resources: "
           "[{name: nvidia.com/gpu, nominalQuota: " +
           std::to_string(gpus) + "}]}]}]";
  };
  for (const auto& [active, exit] : {std::pair("True", 0), {"False", kNever}}) {
    const std::string kueue = "kueue.x-k8s.io/v1beta2, kind: ",
                      queues = object(kueue + "ResourceFlavor", "") +
                               object(kueue + "LocalQueue", "clusterQueue: s") +
                               object(kueue + "ClusterQueue",
                                      "namespaceSelector: {}, " + groups(4) +
                                          "}, status: {effectiveQuotas: {" + groups(8) +
                                          "}, conditions: [{type: EffectiveQuotaActive, status: '" +
                                          active + "'}]");
    EXPECT_EQ(
        schedule({4}, queues + lws(group_of(2), "labels: {kueue.x-k8s.io/queue-name: s}")).exit,
        exit);
  }
}

TEST(VolcanoAntiAffinity, ARequiredTermIsRefusedByName) {
  const Answer answer =
      schedule({4}, object("scheduling.volcano.sh/v1beta1, kind: PodGroup",
                           "minMember: 1, topologyAffinity: {podGroupAntiAffinity: {required: "
                           "[{topologyTier: 1}]}}"));
  EXPECT_EQ(answer.exit, kInvalid);
  EXPECT_THAT(answer.out + answer.err, HasSubstr("podGroupAntiAffinity.required"));
}

}  // namespace
}  // namespace tessera::app_test::newer_apis_test
