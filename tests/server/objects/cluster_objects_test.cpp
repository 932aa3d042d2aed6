// SPDX-License-Identifier: Apache-2.0
#include "server/objects/cluster_objects.h"

#include <gtest/gtest.h>

#include <random>

#include "topology/derive.h"

namespace tessera::live {
namespace {

using topology::Symbol;

/// Labels of three families, of which the last has no known order.
constexpr const char* kFabricKeys[] = {"nvidia.com/gpu.clique",
                                       "network.topology.nvidia.com/accelerator",
                                       "network.topology.nvidia.com/leaf",
                                       "topology.k8s.aws/network-node-layer-1",
                                       "ib.coreweave.cloud/fabric",
                                       "ib.coreweave.cloud/leafgroup"};

NodePtr labelled_node(Symbol name, std::uint64_t keys, std::mt19937& random) {
  auto node = std::make_shared<topology::NodeRecord>();
  node->name = name;
  node->ready = random() % 4 != 0;
  node->labels.set(topology::hostname_label(), name);
  for (const char* key : kFabricKeys) {
    if (keys % 2 == 1) node->labels.set(Symbol(key), Symbol(random() % 4 == 0 ? "a" : "b"));
    keys /= 2;
  }
  return node;
}

std::string levels_text(const topology::TopologySpec& topology) {
  std::string text;
  for (const auto& level : topology.levels) text += level.label.str() + "=" + level.display + " ";
  return text;
}

TEST(ClusterObjects, DeriveTheTopologyOfAllNodesAfterEachChange) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    const std::uint64_t sorts[] = {random() % 64, random() % 64};
    ClusterObjects cluster;
    std::string told;
    for (int step = 0; step < 40; ++step) {
      const Symbol name("n" + std::to_string(random() % 8));
      cluster.set_node(
          name, random() % 3 == 0 ? nullptr : labelled_node(name, sorts[random() % 2], random));
      if (const auto changed = cluster.derive().definitions) {
        const auto& all = changed->definitions->topologies;
        told = all.empty() ? "" : levels_text(all[0]);
      }
      const auto derived = topology::derive_topology(records_of(cluster.nodes()));
      ASSERT_EQ(told, !cluster.nodes().empty() ? levels_text(derived.spec) : "")
          << "seed " << seed << ", step " << step;
    }
  }
}

TEST(ClusterObjects, StayAsTheyAreForOneMoreNodeOfAKnownSort) {
  ClusterObjects cluster;
  const auto add = [&](const char* name) {
    auto node = std::make_shared<topology::NodeRecord>();
    node->name = Symbol(name);
    cluster.set_node(node->name, node);
    return cluster.derive().nodes.size();
  };
  EXPECT_EQ(add("a"), 1U);
  const auto before = cluster.definitions();
  EXPECT_EQ(add("a"), 0U);
  EXPECT_EQ(add("b"), 1U);
  EXPECT_EQ(cluster.definitions(), before);
}

}  // namespace
}  // namespace tessera::live
