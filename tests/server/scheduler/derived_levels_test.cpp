// SPDX-License-Identifier: Apache-2.0
// A server without a Topology, whose workloads come and go after its nodes.
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

std::string with_part(std::string yaml, const std::string& old, const std::string& text) {
  return yaml.replace(yaml.find(old), old.size(), text);
}

/// Racks of four nodes. Pool p0 has the first rack, and p1 the others.
std::string pool_node(int i) {
  return with_part(node_yaml(i), "os: linux", i < 4 ? "pool: p0" : "pool: p1");
}

std::string pool_job(const std::string& name, int pods) {
  return with_part(job_yaml(name, pods), "nvidia.com/gpu.clique", "pool");
}

struct DerivedLevels : testing::Test, Served {
  void add_nodes() {
    for (int i = 0; i < 9; ++i) write(pool_node(i));
  }
  std::string levels() const {
    std::string text;
    for (const auto& level : scheduler->objects().cluster().definitions()->topologies.at(0).levels)
      text += (level.alias.empty() ? level.label.str() : level.alias) + " ";
    return text;
  }
};

TEST_F(DerivedLevels, ALevelComesAndGoesWithTheGangsThatNameIt) {
  add_nodes();
  write(job_yaml("first", 1));
  const std::string held = nodes("job-first");
  EXPECT_EQ(levels(), "rack host ");
  write(pool_job("a", 4));
  EXPECT_EQ(levels(), "pool rack host ");
  EXPECT_NE(nodes("job-a"), "");
  EXPECT_EQ(nodes("job-first"), held);
  remove(pool_job("a", 4));
  EXPECT_EQ(levels(), "rack host ");
}

TEST_F(DerivedLevels, AGangTreeMayComeBeforeTheNodesWithItsLabel) {
  write(node_yaml(0));
  write(
      "{apiVersion: leaderworkerset.x-k8s.io/v1, kind: LeaderWorkerSet, metadata: {name: l, "
      "annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: pool}}, spec: "
      "{leaderWorkerTemplate: {size: 5, workerTemplate: {spec: {containers: [{name: c, resources: "
      "{limits: {nvidia.com/gpu: 4}}}]}}}}}");
  EXPECT_EQ(nodes("leaderworkerset-l-0"), "");
  add_nodes();
  EXPECT_EQ(nodes("leaderworkerset-l-0"), "n4 n5 n6 n7 n8 ");
}

TEST_F(DerivedLevels, SurviveARestartWithAndWithoutASnapshot) {
  add_nodes();
  write(pool_job("a", 5));
  restart();
  EXPECT_EQ(levels(), "pool rack host ");
  take_snapshot();
  write(pool_job("b", 4));
  restart();
  EXPECT_EQ(levels(), "pool rack host ");
  EXPECT_EQ(nodes("job-a") + nodes("job-b"), "n4 n5 n6 n7 n8 n0 n1 n2 n3 ");
}

TEST_F(DerivedLevels, AnNvlinkDomainStaysWholeWhenANodeBringsASecondSwitch) {
  const auto under = [](int i, const std::string& leaf) {
    return with_part(node_yaml(i), "os: linux", "fabric.topograph.run/tier-0: " + leaf);
  };
  write(under(0, "a") + job_yaml("a", 2));
  EXPECT_EQ(levels(), "leaf rack host ");
  write(under(1, "b"));
  EXPECT_EQ(levels(), "rack host ");
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
}

TEST_F(DerivedLevels, ADynamoGraphGivesWayToTheObjectsOfItsOperator) {
  add_nodes();
  write(
      "{apiVersion: nvidia.com/v1alpha1, kind: DynamoGraphDeployment, metadata: {name: d}, spec: "
      "{services: {W: {replicas: 9, resources: {limits: {gpu: '4'}}}}}}");
  EXPECT_NE(nodes("dynamographdeployment-d-graph"), "");
  write(with_part(job_yaml("made", 4), "labels: {",
                  "labels: {nvidia.com/dynamo-graph-deployment-name: d, "));
  EXPECT_EQ(gang("dynamographdeployment-d-graph"), nullptr);
  EXPECT_NE(nodes("job-made"), "");
}

}  // namespace
}  // namespace tessera::test
