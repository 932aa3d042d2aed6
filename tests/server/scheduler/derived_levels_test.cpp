// SPDX-License-Identifier: Apache-2.0
// A server without a Topology, whose workloads come and go after its nodes.
#include <gtest/gtest.h>

#include <random>
#include <sstream>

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

using NodeLabels = std::map<std::string, std::string>;
const std::string kCliqueKey = "nvidia.com/gpu.clique", kZoneKey = "topology.kubernetes.io/zone",
                  kLayerKey = "topology.k8s.aws/network-node-layer-";
/// These are the labels of the node types that clouds document.
const std::vector<std::vector<std::string>> kNodeTypes = {
    {},
    {kZoneKey},
    {kCliqueKey},
    {kZoneKey, kLayerKey + "1", kLayerKey + "2", kLayerKey + "3"},
    {kZoneKey, kLayerKey + "1", kLayerKey + "2", kLayerKey + "3", kLayerKey + "4"},
    {kZoneKey, kLayerKey + "1", kLayerKey + "2", kLayerKey + "3", "topology.k8s.aws/ultraserver-id",
     kCliqueKey},
    {kZoneKey, "cloud.google.com/gce-topology-block", "cloud.google.com/gce-topology-subblock"},
    {kZoneKey, "cloud.google.com/gce-topology-block", "cloud.google.com/gce-topology-subblock",
     kCliqueKey},
    {"oci.oraclecloud.com/rdma.hpc_island_id", "oci.oraclecloud.com/rdma.local_block_id",
     "oci.oraclecloud.com/host.rack_id", kCliqueKey},
    {"ib.coreweave.cloud/fabric", "ib.coreweave.cloud/superpod"},
    {kZoneKey, "ib.coreweave.cloud/fabric", "ib.coreweave.cloud/superpod",
     "ds.coreweave.com/nvlink.domain"}};

/// Returns two equal nodes, which the label "pair" selects.
std::string node_pair(const std::string& name, const NodeLabels& labels) {
  std::ostringstream out;
  for (const char* end : {"a", "b"}) {
    out << "---\n{apiVersion: v1, kind: Node, metadata: {name: " << name << end
        << ", labels: {kubernetes.io/hostname: " << name << end << ", pair: " << name;
    for (const auto& [key, value] : labels) out << ", " << key << ": " << value;
    out << "}}, status: {allocatable: {pods: 9, nvidia.com/gpu: 4}, conditions: [{type: Ready, "
           "status: 'True'}]}}\n";
  }
  return out.str();
}

std::string probe_job(const std::string& selector, const std::string& of_pods,
                      const std::string& of_job = "") {
  return "{apiVersion: batch/v1, kind: Job, metadata: {name: probe, annotations: {" + of_job +
         "}}, spec: {parallelism: 2, template: {metadata: {annotations: {" + of_pods +
         "}}, spec: {nodeSelector: {" + selector +
         "}, containers: [{name: c, resources: {limits: {nvidia.com/gpu: 4}}}]}}}}";
}

/// A pair takes a gang unless that requires a label which the pair lacks.
void probe_pair(Served& served, const std::string& name, const std::string& key, bool has_key) {
  const std::string pair = "pair: " + name, podset = "kueue.x-k8s.io/podset-",
                    both = name + "a " + name + "b ";
  const std::vector<std::pair<std::string, bool>> jobs = {
      {probe_job(pair, ""), true},
      {probe_job(pair, podset + "unconstrained-topology: 'true'"), true},
      {probe_job(pair, podset + "preferred-topology: " + key), true},
      {probe_job(pair, podset + "required-topology: " + key), has_key},
      {probe_job(pair, podset + "slice-size: '1', " + podset + "slice-required-topology: " + key),
       has_key},
      {probe_job(pair, "",
                 "kai.scheduler/topology: default, kai.scheduler/batch-min-member: '1', "
                 "kai.scheduler/topology-required-placement: " +
                     key),
       has_key}};
  for (const auto& [job, runs] : jobs) {
    EXPECT_EQ(served.write(job), 200);
    EXPECT_EQ(served.nodes("job-probe"), runs ? both : "") << job;
    served.remove(job);
  }
}

TEST(MixedNodeTypes, AddingANodeNeverMakesAnotherUnusable) {
  for (unsigned seed = 0; seed < 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    std::mt19937 random(seed);
    Served served;
    std::map<std::string, NodeLabels> pairs;
    std::vector<std::string> keys;
    for (const char* added : {"p", "q", "r", "s"}) {
      for (const std::string& key : kNodeTypes[random() % kNodeTypes.size()])
        pairs[added][keys.emplace_back(key)] = key == kCliqueKey   ? added
                                               : random() % 2 == 0 ? "v1"
                                                                   : "v2";
      served.write(node_pair(added, pairs[added]));
      if (keys.empty()) continue;
      for (const auto& [name, labels] : pairs) {
        const std::string& key = keys[random() % keys.size()];
        probe_pair(served, name, key, labels.contains(key));
      }
    }
  }
}

TEST_F(DerivedLevels, NodesWithoutARackAreNotPreferredAsOne) {
  write(node_pair("p", {}) + node_pair("q", {{kCliqueKey, "c"}}) +
        node_pair("r", {{kCliqueKey, "c"}}));
  write(probe_job("", "kueue.x-k8s.io/podset-preferred-topology: " + kCliqueKey));
  EXPECT_EQ(nodes("job-probe"), "qa qb ");
}

}  // namespace
}  // namespace tessera::test
