// SPDX-License-Identifier: Apache-2.0
// Claims, their templates and ResourceSlices in a server, which gets them in any order.
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace tessera::test
