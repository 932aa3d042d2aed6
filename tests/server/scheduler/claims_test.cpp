// SPDX-License-Identifier: Apache-2.0
// Claims, their templates and ResourceSlices in a server, which gets them in any order.
#include <gtest/gtest.h>

#include <random>
#include <sstream>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

const std::string kComputeDomain =
    "{apiVersion: resource.nvidia.com/v1beta1, kind: ComputeDomain, metadata: {name: d}, spec: "
    "{channel: {resourceClaimTemplate: {name: t}}}}";
const std::string kClaimingSpec =
    "resourceClaims: [{name: c, resourceClaimTemplateName: t}], containers: [{name: c}]}";

std::string claiming_job(const std::string& name, int pods, const std::string& metadata = "") {
  return "{apiVersion: batch/v1, kind: Job, metadata: {name: " + name + metadata +
         "}, spec: {parallelism: " + std::to_string(pods) + ", template: {spec: {" + kClaimingSpec +
         "}}}";
}

struct ServedClaims : testing::Test, Served {
  ServedClaims() { tell(node_yaml(0) + node_yaml(1) + node_yaml(4)); }
  void tell(const std::string& yaml) { EXPECT_EQ(write(yaml, {.facts = true}), 200); }
};

TEST_F(ServedClaims, ARunningPodHoldsTheChannelOfADomainThatComesLater) {
  const std::string pod = "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {nodeName: n0, " +
                          kClaimingSpec + "}";
  tell(pod);
  take_snapshot();
  restart();
  tell(kComputeDomain);
  tell(claiming_job("a", 2));
  EXPECT_EQ(nodes("job-a"), "");
  remove(pod);
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  restart();
  tell(claiming_job("b", 1));
  EXPECT_EQ(nodes("job-b"), "n4 ");
}

TEST_F(ServedClaims, AGangGetsOneCliqueOnceACliqueIsLargeEnough) {
  api::Write by_user;
  by_user.by_operator = false;
  EXPECT_EQ(write(kComputeDomain, by_user), 200);
  tell(claiming_job("a", 3));
  EXPECT_EQ(nodes("job-a"), "n0 n1 n4 ");
  tell(claiming_job("b", 3));
  tell(node_yaml(2) + node_yaml(5) + node_yaml(8));
  EXPECT_EQ(nodes("job-b"), "");
  remove(claiming_job("a", 3));
  EXPECT_EQ(nodes("job-b"), "n0 n1 n2 ");
}

TEST_F(ServedClaims, AGangOfAClusterWaitsForItsTemplate) {
  tell(claiming_job("a", 2, ", annotations: {tessera.dev/scheduled: 'true'}"));
  EXPECT_EQ(gang("job-a")->workload->held_by, "ResourceClaimTemplate t, which does not exist yet");
  tell(kComputeDomain);
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
}

TEST_F(ServedClaims, NoGangWaitsForATemplateThatTheServerMayNotRead) {
  tell(claiming_job("a", 2, ", annotations: {tessera.dev/scheduled: 'true'}"));
  setup.visibility.sees_claims = false;
  ASSERT_TRUE(scheduler->start(setup, now));
  settle();
  EXPECT_EQ(nodes("job-a"), "n0 ");  // the claim is not counted, so the pods share a node
}

TEST_F(ServedClaims, AStoredSelectorThatIsNotCelStaysInUseWithAWarning) {
  const std::string typed =
      "{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: t}, spec: "
      "{spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu.nvidia.com, count: 4, "
      "selectors: [{cel: {expression: a = 1}}]}}]}}}}";
  EXPECT_GE(write(typed), 400);
  tell(typed);  // A fact is stored without the checks, as an earlier release would have stored it.
  tell(claiming_job("a", 2));
  take_snapshot();
  restart();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  EXPECT_EQ(gang("job-a")->workload->not_honoured,
            std::vector<std::string>{"CEL selectors in ResourceClaimTemplate t"});
}

TEST_F(ServedClaims, SlicesComeAndGo) {
  const std::string slice =
      "{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: s}, spec: {driver: "
      "gpu.nvidia.com, nodeName: n1, devices: [{}, {}, {}, {}, {}, {}]}}";
  tell(
      "{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: t}, spec: "
      "{spec: {devices: {requests: [{exactly: {deviceClassName: gpu.nvidia.com, count: 6}}]}}}}");
  tell(claiming_job("a", 1));
  EXPECT_EQ(nodes("job-a"), "");
  tell(slice);
  EXPECT_EQ(nodes("job-a"), "n1 ");
  remove(claiming_job("a", 1));
  take_snapshot();
  restart();
  tell(claiming_job("b", 1));
  EXPECT_EQ(nodes("job-b"), "n1 ");
  remove(claiming_job("b", 1));
  remove(slice);
  tell(claiming_job("c", 1));
  EXPECT_EQ(nodes("job-c"), "");
}

/// Only n4 has the adapter that the template "t" selects.
struct SelectedAdapters : ServedClaims {
  SelectedAdapters() {
    tell("{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: nic}, spec: {}}");
    for (const std::string node : {"0", "1", "4"}) {
      tell("{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: s" + node +
           "}, spec: {driver: d, nodeName: n" + node + ", pool: {name: n" + node +
           "}, devices: [{name: a, attributes: {rail: {int: " + node + "}}}]}}");
    }
  }

  const std::string selecting =
      "{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: t}, spec: "
      "{spec: {devices: {requests: [{name: r, exactly: {deviceClassName: nic, selectors: [{cel: "
      "{expression: \"device.attributes['d'].rail == 4\"}}]}}]}}}}";
};

TEST_F(SelectedAdapters, ATemplateChangesNoNodeUntilAJobNamesIt) {
  const std::vector<live::NodePtr> before = catalogue->state(true).nodes;
  tell(selecting);
  remove(selecting);
  tell(selecting);
  EXPECT_EQ(catalogue->state(true).nodes, before);
  tell(claiming_job("a", 1));
  EXPECT_EQ(nodes("job-a"), "n4 ");
  EXPECT_TRUE(gang("job-a")->workload->not_honoured.empty());
}

TEST_F(SelectedAdapters, ATemplateInARuntimeCountsInAnyOrderOfTheObjects) {
  std::vector<std::string> objects = {
      selecting,
      "{apiVersion: trainer.kubeflow.org/v1alpha1, kind: TrainJob, metadata: {name: a, "
      "annotations: {tessera.dev/scheduled: 'true'}}, spec: {runtimeRef: {name: r}}}",
      "{apiVersion: trainer.kubeflow.org/v1alpha1, kind: ClusterTrainingRuntime, metadata: {name: "
      "r}, spec: {template: {spec: {replicatedJobs: [{name: node, template: {spec: {template: "
      "{spec: {" +
          kClaimingSpec + "}}}}]}}}}"};
  std::sort(objects.begin(), objects.end());
  do {
    for (const std::string& each : objects) tell(each);
    EXPECT_EQ(nodes("trainjob-a"), "n4 ") << objects[0] << objects[1];
    for (const std::string& each : objects) remove(each);
  } while (std::next_permutation(objects.begin(), objects.end()));
}

std::string channel_slice(int node) {
  const std::string name = "n" + std::to_string(node);
  return "{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: " + name +
         "}, spec: {driver: compute-domain.nvidia.com, nodeName: " + name +
         ", pool: {name: " + name +
         "}, devices: [{name: channel}, {name: d, attributes: {type: {string: daemon}}}]}}";
}

std::string channel_taint(int node) {
  const std::string name = "n" + std::to_string(node);
  return "{apiVersion: resource.k8s.io/v1alpha3, kind: DeviceTaintRule, metadata: {name: " + name +
         "}, spec: {deviceSelector: {device: channel, pool: " + name +
         "}, taint: {key: k, effect: NoSchedule}}}";
}

/// A server with two racks of four nodes, and a model of which nodes can take a claiming pod.
struct ClaimHistory : Served {
  static constexpr int kNodes = 8;

  std::set<int> nodes_of(int job) const {
    std::set<int> all;
    std::istringstream names(jobs.contains(job) ? nodes("job-j" + std::to_string(job)) : "");
    for (std::string name; names >> name;) all.insert(std::stoi(name.substr(1)));
    return all;
  }
  bool offers(int node) const {
    return published.empty() || (published.contains(node) && !tainted.contains(node));
  }
  void toggle(std::set<int>& set, int number, const std::string& yaml) {
    EXPECT_LT(set.contains(number) ? remove(yaml) : write(yaml), 300);
    if (set.erase(number) == 0) set.insert(number);
  }
  /// Returns the free nodes of the racks that the gangs use, by rack.
  std::map<int, int> room_beside_gangs() const {
    std::set<int> used;
    for (const int job : jobs) used.merge(nodes_of(job));
    std::map<int, int> room;
    for (const int node : used) room[node / 4] = 0;
    for (int node = 0; node < kNodes; ++node) {
      if (room.contains(node / 4) && !used.contains(node) && offers(node)) ++room[node / 4];
    }
    return room;
  }

  std::set<int> published, tainted, jobs;
};

TEST(ClaimHistories, NewGangsUsePublishedDevicesBesideTheOthersOfTheirComputeDomain) {
  int joined = 0;
  for (std::uint32_t seed = 0; seed < 12 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    ClaimHistory cluster;
    cluster.write(kComputeDomain);
    for (int i = 0; i < ClaimHistory::kNodes; ++i) cluster.write(node_yaml(i));
    for (int step = 0; step < 60; ++step) {
      const int node = static_cast<int>(random() % ClaimHistory::kNodes),
                job = static_cast<int>(random() % 3), pods = 1 + job % 2;
      if (!cluster.published.contains(node) || random() % 6 == 0)
        cluster.toggle(cluster.published, node, channel_slice(node));
      if (cluster.tainted.contains(node) || random() % 6 == 0)
        cluster.toggle(cluster.tainted, node, channel_taint(node));
      if (random() % 20 == 0) cluster.take_snapshot();
      if (random() % 20 == 0) cluster.restart();
      const std::map<int, int> room = cluster.room_beside_gangs();
      cluster.toggle(cluster.jobs, job, claiming_job("j" + std::to_string(job), pods));
      const bool fits = cluster.jobs.contains(job) &&
                        std::any_of(room.begin(), room.end(),
                                    [&](const auto& rack) { return rack.second >= pods; });
      EXPECT_TRUE(!fits || std::ssize(cluster.nodes_of(job)) == pods) << step;
      for (const int used : cluster.nodes_of(job))
        EXPECT_TRUE(cluster.offers(used) && (!fits || room.contains(used / 4))) << step;
      joined += fits ? 1 : 0;
    }
  }
  EXPECT_GT(joined, 50);
}

TEST_F(ServedClaims, AReplacementStaysInTheNvlinkDomain) {
  tell(kComputeDomain);
  tell(claiming_job("a", 2));
  std::string broken = node_yaml(1);
  tell(broken.replace(broken.find("True"), 4, "False"));
  now += 120'000'000'000;
  settle();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  tell(node_yaml(2));
  EXPECT_EQ(nodes("job-a"), "n0 n2 ");
}

TEST_F(ServedClaims, GangsThatComeTogetherGetADomainWithRoomForAll) {
  tell(kComputeDomain);
  tell(claiming_job("a", 1) + "\n---\n" + claiming_job("b", 1));
  EXPECT_EQ(nodes("job-a") + nodes("job-b"), "n0 n1 ");
}

}  // namespace
}  // namespace tessera::test
