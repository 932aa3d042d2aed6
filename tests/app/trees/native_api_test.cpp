// SPDX-License-Identifier: Apache-2.0
// The gang API of Kubernetes: `spec.scheduling` of a Job, and the PodGroups of scheduling.k8s.io.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/app/trees/tree_scene.h"

namespace tessera::app_test {
namespace {

using testing::HasSubstr;
using testing::Not;

const std::string kOneTray = "containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]";
const std::string kOneRack = "schedulingConstraints: {topology: [{key: rack}]}";

std::string object(const std::string& version, const std::string& kind, const std::string& metadata,
                   const std::string& spec) {
  return "---\napiVersion: " + version + "\nkind: " + kind + "\nmetadata: {name: " + metadata +
         "}\nspec: {" + spec + "}\n";
}

std::string job_of_four(const std::string& scheduling, const std::string& of_pods = "") {
  return object("batch/v1", "Job", "j, uid: u",
                "parallelism: 4, scheduling: {" + scheduling + "}, template: {metadata: {" +
                    of_pods + "}, spec: {" + kOneTray + "}}");
}

std::string group(const std::string& name, int least, int pods, const std::string& spec,
                  const std::string& of_pods = "") {
  const std::string queued = ", labels: {kueue.x-k8s.io/queue-name: main}";
  std::string text =
      object("scheduling.k8s.io/v1beta1", "PodGroup", name + queued,
             "schedulingPolicy: {gang: {minCount: " + std::to_string(least) + "}}, " + spec);
  const std::string member =
      kOneTray + ", schedulingGroup: {podGroupName: " + name + "}, " + of_pods;
  for (int i = 1; i <= pods; ++i) text += object("v1", "Pod", name + std::to_string(i), member);
  return text;
}

/// Files ignore its mark of delegation.
std::string preempting_queue() {
  const std::string kueue = "kueue.x-k8s.io/v1beta2";
  return object(kueue, "ResourceFlavor", "gb", "topologyName: fabric, nodeLabels: {rack: r1}") +
         object(kueue, "LocalQueue", "main", "clusterQueue: team") +
         object(kueue, "ClusterQueue", "team",
                "namespaceSelector: {matchLabels: {tessera.dev/scheduler: tessera}}, preemption: "
                "{withinClusterQueue: LowerPriority}, resourceGroups: [{coveredResources: "
                "[nvidia.com/gpu], flavors: [{name: gb, resources: [{name: nvidia.com/gpu, "
                "nominalQuota: 100}]}]}]");
}

TEST(JobScheduling, ItsTopologyKeyIsARequiredLevel) {
  const std::string job = job_of_four("schedulingPolicy: {gang: {}}, " + kOneRack);
  EXPECT_EQ((TreeScene{{3, 5}, job}.placed()), "j/main r2:4");
  EXPECT_EQ((TreeScene{{3, 3}, job}.placed()), "");
  EXPECT_THAT((TreeScene{{3, 5}, job}.run({"schedule"}).err), Not(HasSubstr("scheduling")));
}

TEST(JobScheduling, MinCountIsItsMinimum) {
  const auto job = [](int least) {
    return job_of_four("schedulingPolicy: {gang: {minCount: " + std::to_string(least) + "}}, " +
                       kOneRack);
  };
  EXPECT_EQ((TreeScene{{2, 3}, job(3)}.placed()), "j/main r2:3");
  EXPECT_EQ((TreeScene{{2, 2}, job(3)}.placed()), "");
  for (const int wrong : {0, 5}) {
    EXPECT_THAT((TreeScene{{8}, job(wrong)}.run({"schedule"}).out),
                HasSubstr("spec.scheduling.schedulingPolicy.gang.minCount"));
  }
}

TEST(JobScheduling, AnAnnotationOfKueueDoesNotLoosenIt) {
  for (const std::string request : {"preferred-topology: rack", "required-topology: block"}) {
    const std::string job =
        job_of_four(kOneRack, "annotations: {kueue.x-k8s.io/podset-" + request + "}");
    EXPECT_EQ((TreeScene{{3, 3}, job}.placed()), "") << request;
    EXPECT_EQ((TreeScene{{3, 4}, job}.placed()), "j/main r2:4") << request;
  }
}

TEST(JobScheduling, PartialAdmissionStopsAtItsMinimum) {
  const auto scene = [](int hosts, const std::string& gang, const std::string& least) {
    return TreeScene{{hosts},
                     object("batch/v1", "Job",
                            "j, annotations: {kueue.x-k8s.io/job-min-parallelism: '" + least + "'}",
                            "parallelism: 4, scheduling: {schedulingPolicy: {gang: {" + gang +
                                "}}}, template: {spec: {" + kOneTray + "}}")};
  };
  EXPECT_EQ(scene(3, "", "2").placed(), "");
  for (const auto& [gang, least] : {std::pair("minCount: 3", "2"), {"minCount: 2", "3"}}) {
    EXPECT_EQ(scene(2, gang, least).placed(), "");
    EXPECT_EQ(scene(3, gang, least).placed(), "j/main r1:3");
  }
}

const std::string kQueued = ", labels: {kueue.x-k8s.io/queue-name: main}",
                  kRequiredRack = "annotations: {kueue.x-k8s.io/podset-required-topology: rack}";

std::string bare_group(int least, const std::string& spec, const std::string& metadata = "") {
  return object("scheduling.k8s.io/v1beta1", "PodGroup", "g" + metadata,
                "schedulingPolicy: {gang: {minCount: " + std::to_string(least) + "}}, " + spec);
}

std::string member_job(const std::string& metadata, int pods, const std::string& of_pods = "") {
  return object("batch/v1", "Job", metadata,
                "parallelism: " + std::to_string(pods) + ", template: {metadata: {" + of_pods +
                    "}, spec: {schedulingGroup: {podGroupName: g}, " + kOneTray + "}}");
}

std::string member_pods(const std::string& job, int count) {
  std::string pods;
  for (int i = 0; i < count; ++i) {
    pods += object("v1", "Pod",
                   job + std::to_string(i).append(", labels: {job-name: ").append(job) + "}",
                   kOneTray + ", schedulingGroup: {podGroupName: g}");
  }
  return pods;
}

TEST(JobWithPodGroup, ItKeepsTheLevelOfEitherWithOrWithoutPods) {
  for (const std::string& gang : {bare_group(4, kOneRack) + member_job("j" + kQueued, 4),
                                  bare_group(4, "") + member_job("j", 4, kRequiredRack)}) {
    for (const std::string& all : {gang, gang + member_pods("j", 4)}) {
      EXPECT_EQ((TreeScene{{3, 3}, all}.placed()), "") << all;
      EXPECT_EQ((TreeScene{{3, 4}, all}.placed()), "j/main r2:4") << all;
      EXPECT_THAT((TreeScene{{4}, all}.run({"schedule"}).err), Not(HasSubstr("honoured")));
    }
  }
}

TEST(JobWithPodGroup, ItHasTheQueueOfTheJobUnlessTheGroupNamesOne) {
  const auto answer = [](const std::string& objects) {
    return TreeScene{{4}, objects, "", "", preempting_queue()}.run({"schedule"}).out;
  };
  const std::string one = member_job("j" + kQueued, 2) + member_pods("j", 2),
                    two = one + member_job("k", 2) + member_pods("k", 2);
  EXPECT_THAT(answer(bare_group(2, "") + one),
              testing::ContainsRegex("job/j +main +2/2 +8 +Placed"));
  EXPECT_THAT(answer(bare_group(4, "") + two), testing::ContainsRegex("/g +main +4/4 +16 +Placed"));
  for (const std::string& jobs : {one, two}) {
    EXPECT_THAT(answer(bare_group(2, "", ", labels: {kueue.x-k8s.io/queue-name: other}") + jobs),
                HasSubstr("no LocalQueue \"other\""));
  }
  EXPECT_THAT(answer(bare_group(3, "") + one), HasSubstr("whose minCount is 3"));
}

TEST(JobWithPodGroup, ALevelOfAnyJobHoldsForAllThatShareTheGroup) {
  const std::string all =
      bare_group(4, "") + member_job("j", 2, kRequiredRack) + member_job("k", 2);
  EXPECT_EQ((TreeScene{{3, 3}, all}.placed()), "");
  EXPECT_EQ((TreeScene{{3, 4}, all}.placed()), "g/default r2:4");
}

/// The set has the replicated jobs "a" and "b", each with two child jobs of two pods.
std::string set_of_eight(const std::string& spec, const std::string& of_jobs = "") {
  const std::string job = ", replicas: 2, template: {spec: {parallelism: 2, template: {spec: {" +
                          kOneTray + "}}, " + of_jobs + "}}}";
  return object("jobset.x-k8s.io/v1alpha2", "JobSet", "s",
                "replicatedJobs: [{name: a" + job + ", {name: b" + job + "], " + spec);
}

TEST(JobSetScheduling, ALevelHoldsForTheSetForAReplicatedJobOrForEachChildJob) {
  const auto fits = [](const std::vector<int>& racks, const std::string& set) {
    return !TreeScene{racks, set}.placed().empty();
  };
  const auto entries = [](const std::string& fields) {
    return set_of_eight("scheduling: {replicatedJobs: [{targetReplicatedJobs: [a], " + fields +
                        "}, {targetReplicatedJobs: [b], " + fields + "}]}");
  };
  const std::string whole = "scheduling: {" + kOneRack + "}";
  const std::string owner =
      ", ownerReferences: [{apiVersion: jobset.x-k8s.io/v1alpha2, kind: JobSet, name: s}]";
  for (const std::string& set :
       {set_of_eight(whole), set_of_eight("") + bare_group(8, kOneRack, owner)}) {
    EXPECT_TRUE(fits({8}, set)) << set;
    EXPECT_FALSE(fits({4, 4}, set)) << set;
  }
  for (const std::string& set :
       {entries(kOneRack),
        set_of_eight("startupPolicy: {startupPolicyOrder: InOrder}, " + whole)}) {
    EXPECT_TRUE(fits({4, 4}, set)) << set;
    EXPECT_FALSE(fits({6, 2}, set)) << set;
  }
  for (const std::string& set : {entries("job: {" + kOneRack + "}"), set_of_eight("", whole)}) {
    EXPECT_TRUE(fits({6, 2}, set)) << set;
    EXPECT_FALSE(fits({5, 3}, set)) << set;
  }
  const std::string wrong =
      set_of_eight("scheduling: {replicatedJobs: [{targetReplicatedJobs: [c]}]}");
  EXPECT_THAT((TreeScene{{8}, wrong}.run({"schedule"}).out), HasSubstr("names no replicated job"));
}

TEST(NativePodGroup, ItsPriorityOrdersIt) {
  const std::string low = group("a", 2, 2, "priority: 1"), high = group("b", 2, 2, "priority: 2");
  EXPECT_EQ((TreeScene{{2}, low + high}.placed()), "b/default r1:2");
}

TEST(NativePodGroup, ItsPriorityAndPolicySayWhetherItPreempts) {
  const std::string running =
      object("kueue.x-k8s.io/v1beta1", "Workload", "old",
             "queueName: main, priority: 3, podSets: [{name: main, count: 1, template: {spec: {" +
                 kOneTray + "}}}]") +
      "status: {conditions: [{type: QuotaReserved, status: 'True'}], "
      "admission: {clusterQueue: team, podSetAssignments: [{name: main, count: 1, "
      "flavors: {nvidia.com/gpu: gb}, topologyAssignment: {levels: [kubernetes.io/hostname], "
      "domains: [{count: 1, values: [r1-n01]}]}}]}}\n";
  const auto answer = [&](const std::string& spec) {
    const std::string state = preempting_queue() + running;
    return TreeScene{{1}, group("new", 1, 1, spec), "", "", state}.run({"schedule"}).out;
  };
  EXPECT_THAT(answer("priority: 4"), HasSubstr("Preempting"));
  EXPECT_THAT(answer("priority: 3"), HasSubstr("TopologyFit"));
  EXPECT_THAT(answer("priority: 4, preemptionPolicy: Never"), HasSubstr("TopologyFit"));
}

TEST(NativePodGroup, ItsClaimCanNameAComputeDomain) {
  const std::string claims = "resourceClaims: [{name: channel, resourceClaimTemplateName: ch}], ",
                    domain = object("resource.nvidia.com/v1beta1", "ComputeDomain", "d",
                                    "channel: {resourceClaimTemplate: {name: ch}}");
  const auto scene = [&](const std::string& state) {
    TreeScene out{{3, 3, 4}, group("g", 4, 4, claims, claims), "", "", state};
    out.rack_level = "alias: rack";
    return out;
  };
  EXPECT_EQ(scene(domain).placed(), "g/default r3:4");
  EXPECT_THAT(scene(domain).run({"schedule"}).err, Not(HasSubstr("claims of a PodGroup")));
  EXPECT_THAT(scene("").run({"schedule"}).err, HasSubstr("claims of a PodGroup"));
}

}  // namespace
}  // namespace tessera::app_test
