// SPDX-License-Identifier: Apache-2.0
// A server that follows a cluster: by facts alone, and in the roles that the connector gives it.
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

using What = core::GangOrder::What;

std::string with_text(std::string text, const std::string& before, const std::string& added) {
  return text.insert(text.find(before), added);
}

std::string pending_pod(const std::string& name, const std::string& job) {
  std::string pod = pod_yaml(name, job, "x");
  return pod.erase(pod.find("nodeName: x, "), 13);
}

struct Facts : testing::Test, Served {
  Facts() { tell(node_yaml(0) + node_yaml(1) + node_yaml(2) + node_yaml(3)); }
  void tell(const std::string& yaml) { EXPECT_EQ(write(yaml, {.facts = true}), 200); }
};

TEST_F(Facts, ActivePodsShowThatAJobRunsOnlyWhileNoPodIsKnown) {
  tell(with_text(job_yaml("a", 1), "spec:", "status: {active: 1}, "));
  EXPECT_TRUE(gang("job-a")->runs);
  restart();
  tell(pending_pod("a-0", "a"));
  EXPECT_EQ(nodes("job-a"), "n0 ");
}

TEST_F(Facts, OurOwnPlacementYieldsToPodsThatRunElsewhere) {
  tell(job_yaml("a", 2));
  events.clear();
  tell(pod_yaml("a-0", "a", "n3"));
  tell(pod_yaml("a-1", "a", "n0"));
  EXPECT_EQ(nodes("job-a"), "n3 n0 ");
  EXPECT_TRUE(events.empty());
  restart();
  tell(job_yaml("b", 2));
  EXPECT_EQ(nodes("job-b"), "n1 n2 ");
}

TEST_F(Facts, AJobThatIsSuspendedAgainFreesItsNodesUntilItIsResumed) {
  tell(job_yaml("a", 1));
  tell(pod_yaml("a-0", "a", "n1"));
  tell(with_text(job_yaml("a", 1), "parallelism", "suspend: true, "));
  remove(pod_yaml("a-0", "a", "n1"));
  EXPECT_EQ(nodes("job-a"), "");
  restart();
  EXPECT_EQ(nodes("job-a"), "");
  tell(job_yaml("a", 1));
  EXPECT_EQ(nodes("job-a"), "n0 ");
}

TEST_F(Facts, OurOwnWorkloadConfirmsItsAdmissionAndThenKeepsItsNodes) {
  tell(job_yaml("a", 2));
  events.clear();
  const std::string own = catalogue->find(live::workload_kind(), "default", "job-a").text();
  tell(own);
  tell(with_text(own, "\"tessera.dev/origin", R"("seen":"yes",)"));
  EXPECT_TRUE(events.empty());
  EXPECT_TRUE(gang("job-a")->theirs);
  tell(pod_yaml("a-0", "a", "n3"));
  restart();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
}

struct Roles : Facts {
  void take(server::ClusterRole role) {
    setup.role = role;
    setup.effects = false;
    restart();
  }
  void order(What what, const std::string& name, core::GangOrder order = {}) {
    order.what = what;
    order.workload = "default/" + name;
    order.uid = gang(name)->workload->uid;
    order.admissions += gang(name)->admissions;
    scheduler->order(order, now);
    settle();
  }
  static std::string managed(const std::string& yaml) {
    return with_text(yaml, "name:", "annotations: {tessera.dev/scheduled: 'true'}, ");
  }
};

TEST_F(Roles, OnlyALeaderPlacesAndOnlyWhatIsManaged) {
  for (const auto role : {server::ClusterRole::kObserver, server::ClusterRole::kStandby}) {
    take(role);
    tell(managed(job_yaml("ours", 1)) + job_yaml("other", 1));
    EXPECT_EQ(nodes("job-ours") + nodes("job-other"), "");
  }
  take(server::ClusterRole::kLeader);
  EXPECT_EQ(nodes("job-ours"), "n0 ");
  EXPECT_EQ(nodes("job-other"), "");
}

TEST_F(Roles, AnAdoptedGangKeepsItsNodesAlsoWhenHalfOfItsPodsAreReleased) {
  tell(job_yaml("blocker", 2) + job_yaml("model", 2));
  core::GangOrder adoption;
  adoption.admission = gang("job-model")->admission;
  remove(job_yaml("blocker", 2) + job_yaml("model", 2));
  take(server::ClusterRole::kStandby);
  tell(managed(job_yaml("rival", 3)) + managed(job_yaml("a", 2)) +
       managed(pod_yaml("a-0", "a", "n2")) + managed(pending_pod("a-1", "a")));
  order(What::kAdopt, "job-a", adoption);
  take(server::ClusterRole::kLeader);
  EXPECT_EQ(nodes("job-a"), "n2 n3 ");
  EXPECT_EQ(gang("job-rival")->reason, core::Reason::kTopologyFit);
}

TEST_F(Roles, AnEvictedGangKeepsItsNodesUntilItIsStoppedAndThenAvoidsTheBadOne) {
  take(server::ClusterRole::kLeader);
  tell(managed(job_yaml("a", 2)));
  core::GangOrder eviction;
  eviction.reason = core::EvictionReason::kBindTimeout;
  eviction.requeue_at = now + 10;
  eviction.avoid = {"n1"};
  eviction.admissions = -1;
  order(What::kEvict, "job-a", eviction);
  EXPECT_FALSE(gang("job-a")->evicting);  // the order was about an earlier admission
  eviction.admissions = 0;
  order(What::kEvict, "job-a", eviction);
  restart();
  EXPECT_TRUE(gang("job-a")->evicting);
  order(What::kStopped, "job-a");
  EXPECT_EQ(gang("job-a")->reason, core::Reason::kBackoff);
  EXPECT_EQ(gang("job-a")->requeues, 1);
  now += 10;
  settle();
  EXPECT_EQ(nodes("job-a"), "n0 n2 ");
  server::Scheduler again;
  for (const server::Row& row : journal) ASSERT_TRUE(again.repeat(row, {}));
  EXPECT_EQ(again.objects()
                .gangs()
                .find("default/job-a")
                ->admission->pod_sets[0]
                .domains[1]
                .values.back()
                .str(),
            "n2");
}

TEST_F(Roles, AReplicaEndsWithItsLastPodAfterScalingDown) {
  take(server::ClusterRole::kLeader);
  const auto set = [](int replicas) {
    return "{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: l}, "
           "spec: {replicas: " +
           std::to_string(replicas) +
           ", leaderWorkerTemplate: {size: 1, workerTemplate: {spec: {containers: [{name: c, "
           "resources: {limits: {nvidia.com/gpu: 4}}}]}}}}}";
  };
  const std::string pod = managed(
      "{apiVersion: v1, kind: Pod, metadata: {name: l-1, labels: "
      "{leaderworkerset.sigs.k8s.io/name: l, "
      "leaderworkerset.sigs.k8s.io/group-index: '1'}}, spec: {nodeName: n1, containers: [{name: "
      "c}]}}");
  tell(managed(set(2)));
  tell(pod);
  tell(managed(set(1)));
  EXPECT_EQ(nodes("leaderworkerset-l-1"), "n1 ");
  remove(pod);
  EXPECT_FALSE(gang("leaderworkerset-l-1"));
}

}  // namespace
}  // namespace tessera::test
