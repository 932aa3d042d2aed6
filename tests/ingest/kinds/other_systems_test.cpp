// SPDX-License-Identifier: Apache-2.0
// What objects ask of Volcano, Grove and Spark outside their typed fields, and where Kueue and KAI
// judge an object otherwise than its gang needs. tests/output/views/grouped.h has the notation.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "output/json/pod_set_json.h"
#include "tests/output/views/grouped.h"

namespace tessera::test {
namespace {

struct ForeignRequestCase {
  const char* name;
  std::string text;
  const char* trees;
  const char* warning = "";  // a part of it; empty: there is none
};

void expect_read_as(const ForeignRequestCase& c) {
  SCOPED_TRACE(c.name);
  const Grouped grouped(c.text);
  EXPECT_EQ(grouped.trees(), c.trees);
  EXPECT_EQ(grouped.errors(), "");
  EXPECT_THAT(grouped.warnings(), testing::HasSubstr(c.warning));
  EXPECT_EQ(grouped.warnings().empty(), *c.warning == 0) << grouped.warnings();
}

TEST(VolcanoRequests, AreHonouredOrNamed) {
  const std::string tier =
      "{metadata: {annotations: {volcano.sh/network-topology-highest-tier: '2'}}, spec: SPEC}";
  const auto ray = [](const std::string& workers, const std::string& labels) {
    return manifest("ray.io/v1 RayCluster",
                    "headGroupSpec: {template: POD}, workerGroupSpecs: [{groupName: w, replicas: "
                    "2, template: " +
                        workers + "}]",
                    "name: x, labels: {" + labels + "}");
  };
  const auto with_minimum = [](const std::string& kind, const std::string& spec,
                               const std::string& labels = "") {
    return manifest(kind, spec + ", template: POD",
                    "name: x, annotations: {scheduling.volcano.sh/group-min-member: '2'}, "
                    "labels: {" +
                        labels + "}");
  };
  const ForeignRequestCase cases[] = {
      {"labels of Ray",
       ray("POD",
           "volcano.sh/network-topology-mode: hard, "
           "volcano.sh/network-topology-highest-tier-allowed: '3'"),
       "2(headgroup 1/1, w 2/2)!tier-3"},
      {"a soft mode", ray("POD", "volcano.sh/network-topology-mode: soft"),
       "2(headgroup 1/1, w 2/2)~tier-1"},
      {"one template", ray(tier, ""), "2(headgroup 1/1, w 2/2!tier-2)"},
      {"the template of a Job", manifest("batch/v1 Job", "parallelism: 2, template: " + tier),
       "2/2!tier-2"},
      {"the template of a Deployment",
       manifest("apps/v1 Deployment", "replicas: 3, template: " + tier), "1/3!tier-2"},
      {"several child jobs",
       manifest(
           "jobset.x-k8s.io/v1alpha2 JobSet",
           "replicatedJobs: [{name: a, replicas: 2, template: {spec: {template: " + tier + "}}}]"),
       "1(a 2/2)", "network-topology-highest-tier"},
      {"a minimum of a Deployment", with_minimum("apps/v1 Deployment", "replicas: 3"), "2/3"},
      {"a minimum of a StatefulSet", with_minimum("apps/v1 StatefulSet", "replicas: 3"), "2/3"},
      {"a Deployment of Kueue",
       with_minimum("apps/v1 Deployment", "replicas: 2", "kueue.x-k8s.io/queue-name: q"),
       "1/1; 1/1", "group-min-member"},
      {"a minimum of a Job", with_minimum("batch/v1 Job", "parallelism: 3"), "3/3",
       "group-min-member"},
  };
  for (const ForeignRequestCase& c : cases) expect_read_as(c);
}

TEST(SparkProperties, CountWhereTheTypedFieldIsAbsent) {
  const std::pair<std::string, const char*> cases[] = {
      {"spark.executor.instances: '6', spark.executor.cores: '3', spark.executor.memory: 10g}",
       R"(6 {"cpu":"3","memory":"11Gi"})"},
      {"spark.executor.instances: '6', spark.executor.cores: '3'}, executor: {instances: 2, cores: "
       "4}",
       R"(2 {"cpu":"4","memory":"1408Mi"})"},
      {"spark.memory.offHeap.enabled: 'true', spark.memory.offHeap.size: 2g, "
       "spark.executor.memoryOverhead: 1g}",
       R"(0 {"cpu":"1","memory":"4Gi"})"},
      {"spark.memory.offHeap.size: 2g, spark.kubernetes.executor.request.cores: 500m}",
       R"(0 {"cpu":"500m","memory":"1408Mi"})"},
      {"spark.executor.resource.gpu.amount: '2', spark.executor.resource.gpu.vendor: nvidia.com}",
       R"(0 {"cpu":"1","memory":"1408Mi","nvidia.com/gpu":"2"})"},
  };
  const std::string kind = "sparkoperator.k8s.io/v1beta2 SparkApplication";
  for (const auto& [spec, right] : cases) {
    const Grouped grouped(manifest(kind, "sparkConf: {" + spec));
    const solver::PodSet& pods = grouped.report.gangs.at(0).draft.shape->roles.at(1).pods;
    EXPECT_EQ(std::to_string(pods.count) + " " + output::amounts_json(pods.request).dump(), right);
  }
  EXPECT_THAT(Grouped(manifest(kind, "sparkConf: {spark.executor.cores: many}")).errors(),
              testing::HasSubstr(R"(spec.sparkConf["spark.executor.cores"]: Invalid value)"));
  EXPECT_THAT(
      Grouped(manifest(kind, "sparkConf: {spark.dynamicAllocation.enabled: 'true'}")).warnings(),
      testing::HasSubstr("spark.dynamicAllocation.enabled"));
}

TEST(KueuesWebhook, WantsASliceSizeOfAJobSetAndChecksNoneInAnAppWrapper) {
  const std::string queued = "name: x, labels: {kueue.x-k8s.io/queue-name: q}",
                    sliced =
                        "{spec: {parallelism: 2, template: {spec: SPEC, metadata: {annotations: "
                        "{kueue.x-k8s.io/podset-slice-required-topology: rack";
  const Grouped jobset(manifest("jobset.x-k8s.io/v1alpha2 JobSet",
                                "replicatedJobs: [{name: a, template: " + sliced + "}}}}}}]",
                                queued));
  EXPECT_EQ(jobset.errors(), "");
  ASSERT_EQ(jobset.loaded.name_faults.size(), 1U);
  EXPECT_THAT(jobset.loaded.name_faults[0].text(),
              testing::HasSubstr(R"(podset-slice-size"]: Required value)"));
  const Grouped wrapper(manifest(
      "workload.codeflare.dev/v1beta2 AppWrapper",
      "components: [{podSets: [{path: template.spec.template, replicas: 2}], template: " + sliced +
          ", kueue.x-k8s.io/podset-slice-size: '3'}}}}}}]",
      queued));
  EXPECT_EQ(wrapper.errors(), "");
  EXPECT_THAT(wrapper.warnings(), testing::HasSubstr("greater than pod set count 2"));
  EXPECT_EQ(wrapper.loaded.inventory.workloads.at(0).gang.pod_sets.at(0).topology.layers.size(),
            1U);
}

TEST(KueuesWorkload, OfPlainPodsHasNoIndexOffset) {
  const Grouped grouped(manifest("v1 Pod", "containers: []",
                                 "name: x, annotations: {kueue.x-k8s.io/pod-index-offset: '1'}"));
  EXPECT_EQ(grouped.report.gangs.at(0).draft.shape->roles.at(0).kueue.offset, "");
}

TEST(KaisGrouper, WantsATopologyNameForAnEmptyLevelOfAPodGang) {
  const auto gang = [](const std::string& annotations) {
    return Grouped(manifest("scheduler.grove.io/v1alpha1 PodGang",
                            "podgroups: [{name: a, minReplicas: 1, podReferences: []}], "
                            "topologyConstraint: {packConstraint: {required: ''}}",
                            "name: x, annotations: {" + annotations + "}"),
                   in_dialect(config::Dialect::kKai));
  };
  EXPECT_THAT(gang("").errors(), testing::HasSubstr("needs the annotation grove.io/topology-name"));
  const Grouped named = gang(
      "grove.io/topology-name: own, kai.scheduler/topology: other, "
      "kai.scheduler/topology-preferred-placement: rack");
  EXPECT_EQ(named.report.gangs.at(0).draft.shape->root.topology->asked.topology, "own");
}

TEST(RayHead, IsKnownByItsNodeTypeToo) {
  EXPECT_EQ(Grouped(manifest("ray.io/v1 RayCluster", "headGroupSpec: {template: POD}") +
                    manifest("v1 Pod", "containers: []",
                             "name: h, labels: {ray.io/node-type: head}, ownerReferences: "
                             "[{apiVersion: ray.io/v1, kind: RayCluster, name: x}]"))
                .trees(),
            "1(headgroup 1/1[h])");
}

TEST(SafeToDisrupt, FalseMakesAGangUnmovable) {
  const auto job = [](const std::string& value) {
    return load("",
                "{apiVersion: batch/v1, kind: Job, metadata: {name: j, labels: "
                "{kai.scheduler/queue: "
                "q}, annotations: {kai.scheduler/safe-to-disrupt: '" +
                    value +
                    "'}}, spec: "
                    "{template: {spec: {containers: [{name: c}]}}}}")
        .inventory.workloads.at(0);
  };
  EXPECT_TRUE(job("false").is_unmovable);
  EXPECT_TRUE(job("false").not_honoured.empty());
  EXPECT_FALSE(job("true").is_unmovable);
}

}  // namespace
}  // namespace tessera::test
