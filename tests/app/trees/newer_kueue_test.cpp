// SPDX-License-Identifier: Apache-2.0
// The manifests and defaults of Kueue 0.20, and which of them the profile kueue-0.19 refuses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;
using testing::Not;

const std::string kOlderKueue = "extends: kueue-0.19";

std::string kueue_object(const std::string& kind, const std::string& name,
                         const std::string& rest) {
  return "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: " + kind + ", metadata: {name: " + name +
         "}, " + rest + "}\n";
}

std::string tray_template(const std::string& annotations = "", const std::string& spec = "") {
  return "metadata: {annotations: {" + annotations +
         "}}, spec: {containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}], " + spec +
         "}";
}

std::string tray_job(const std::string& name, const std::string& labels = "",
                     const std::string& spec = "") {
  return "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: " + name + ", labels: {" +
         labels + "}}, spec: {template: {" + tray_template("", spec) + "}}}\n";
}

std::string queue_named(const std::string& name) {
  return kueue_object("ResourceFlavor", "gb",
                      "spec: {topologyName: fabric, nodeLabels: {rack: r1}}") +
         kueue_object("LocalQueue", name, "spec: {clusterQueue: team}") +
         kueue_object("ClusterQueue", "team",
                      "spec: {namespaceSelector: {}, resourceGroups: [{coveredResources: "
                      "[nvidia.com/gpu], flavors: [{name: gb, resources: [{name: nvidia.com/gpu, "
                      "nominalQuota: 100}]}]}]}");
}

TEST(NewerKueue, TheDefaultClassIsForJobsWithoutAnyOther) {
  const std::string pod_class = "---\n{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, ";
  const std::string classes = kueue_object("WorkloadPriorityClass", "default", "value: 500") +
                              kueue_object("WorkloadPriorityClass", "low", "value: 10") +
                              pod_class + "metadata: {name: own}, value: 1}\n" + pod_class +
                              "metadata: {name: usual}, value: 2, globalDefault: true}\n";
  const auto scene = [&](const std::string& spec) {
    return TreeScene{{1},
                     tray_job("a", "kueue.x-k8s.io/priority-class: low") + tray_job("b", "", spec),
                     "",
                     "",
                     classes};
  };
  EXPECT_EQ(scene("").placed(), "b/main r1:1");
  EXPECT_EQ(scene("priorityClassName: usual").placed(), "b/main r1:1");
  EXPECT_EQ(scene("priorityClassName: own").placed(), "a/main r1:1");
  TreeScene older = scene("");
  older.profile = kOlderKueue;
  EXPECT_EQ(older.placed(), "a/main r1:1");
}

TEST(NewerKueue, AJobWithoutAQueueGetsTheOneNamedDefault) {
  const auto answer = [](const std::string& queue, const std::string& labels) {
    return TreeScene{{1}, tray_job("a", labels), kOlderKueue, "", queue_named(queue)}
        .run({"schedule"})
        .out;
  };
  EXPECT_THAT(answer("default", ""), testing::ContainsRegex("default +1/1 +4 +Placed"));
  EXPECT_THAT(answer("main", ""), HasSubstr("QueueMissing"));
  EXPECT_THAT(answer("default", "kueue.x-k8s.io/queue-name: other"), HasSubstr("QueueMissing"));
  EXPECT_THAT(answer("default", "kai.scheduler/queue: other"), HasSubstr("QueueMissing"));
}

TEST(NewerKueue, ALeaderIsGroupedWithWorkersWhoseSlicesStayWhole) {
  const std::string group =
      "kueue.x-k8s.io/podset-group-name: g, kueue.x-k8s.io/podset-required-topology: block";
  const std::string set =
      "{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: s}, spec: "
      "{leaderWorkerTemplate: {size: 5, leaderTemplate: {" +
      tray_template(group) + "}, workerTemplate: {" +
      tray_template(group +
                    ", kueue.x-k8s.io/podset-slice-required-topology: rack, "
                    "kueue.x-k8s.io/podset-slice-size: '2'") +
      "}}}}\n";
  EXPECT_EQ((TreeScene{{3, 2}, set}.placed()), "s-0/leader r1:1; s-0/worker r1:2 r2:2");
  EXPECT_EQ((TreeScene{{4, 1}, set}.placed()), "s-0/leader r2:1; s-0/worker r1:4");
  EXPECT_EQ((TreeScene{{3, 1, 3, 1}, set}.placed()), "");
  EXPECT_THAT((TreeScene{{8}, set, kOlderKueue}.run({"schedule"}).out),
              HasSubstr("may not be set when"));
  const Answer checked = TreeScene{{8}, set}.run({"validate"});
  EXPECT_EQ(checked.exit, 3);
  EXPECT_THAT(checked.err, HasSubstr("every profile except kueue-0.19 accepts them"));
}

TEST(NewerKueue, AnAnnotationNamesAPodGroupAndWinsOverTheLabel) {
  std::string pods;
  for (const std::string name : {"a", "b"}) {
    pods.append("---\n{apiVersion: v1, kind: Pod, metadata: {name: ").append(name);
    pods.append(", labels: {kueue.x-k8s.io/pod-group-name: ").append(name);
    pods +=
        "}, annotations: {kueue.x-k8s.io/pod-group-name: g, "
        "kueue.x-k8s.io/pod-group-total-count: '2'}}, spec: {containers: [{name: c, resources: "
        "{limits: {nvidia.com/gpu: 4}}}]}}\n";
  }
  EXPECT_EQ((TreeScene{{2}, pods}.placed()), "g/role-0 r1:2");
  EXPECT_THAT((TreeScene{{2}, pods}.run({"validate"}).err), Not(HasSubstr("pod-group-name")));
}

TEST(NewerKueue, APodSetWithAMinimumOfZeroMayGetNoPods) {
  const std::string pods = ", template: {" + tray_template() + "}}";
  const std::string workload = kueue_object("Workload", "w",
                                            "spec: {podSets: [{name: a, count: 1" + pods +
                                                ", {name: b, count: 8, minCount: 0" + pods + "]}");
  EXPECT_THAT((TreeScene{{3}, workload}.run({"schedule"}).out), HasSubstr("3/9"));
  EXPECT_THAT((TreeScene{{1}, workload}.run({"schedule"}).out), HasSubstr("1/9"));
  EXPECT_EQ((TreeScene{{1}, workload}.run({"validate"}).exit), 0);
  EXPECT_THAT((TreeScene{{3}, workload, kOlderKueue}.run({"schedule"}).out),
              HasSubstr("must be at least 1"));
}

}  // namespace
}  // namespace tessera::app_test
