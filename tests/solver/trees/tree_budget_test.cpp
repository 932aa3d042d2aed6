// SPDX-License-Identifier: Apache-2.0
// Large gangs of mixed pods are decided within the steps of the default profile.
#include <gtest/gtest.h>

#include <random>

#include "config/profile.h"
#include "tests/support/trees/tree_oracle.h"

namespace tessera::test {
namespace {

topology::Amounts gpus_and_cpu(std::uint64_t gpus, std::uint64_t cpu, std::int64_t slots) {
  return {{topology::gpu_resource(), static_cast<std::int64_t>(gpus)},
          {topology::cpu_resource(), static_cast<std::int64_t>(cpu)},
          {topology::pods_resource(), slots}};
}

/// 24 blocks of 8 racks of 18 hosts; a third of the hosts is partly used.
TreeVector used_blocks(std::mt19937_64& random) {
  TreeVector out;
  out.levels = {"block", "rack"};
  for (int host = 0; host < 24 * 144; ++host) {
    topology::NodeRecord& node = out.nodes.emplace_back();
    node.name = topology::Symbol("n" + std::to_string(host));
    node.labels.set(topology::Symbol("block"), topology::Symbol(std::to_string(host / 144)));
    node.labels.set(topology::Symbol("rack"), topology::Symbol(std::to_string(host / 18)));
    const std::uint64_t used = random() % 3 == 0 ? 1 + random() % 4 : 0;
    node.allocatable = gpus_and_cpu(4 - used, 128 - used * (random() % 16), 110);
    node.ready = true;
  }
  return out;
}

void add_mixed_group(TreeVectorGroup& parent, const std::string& level, std::uint64_t pods,
                     const topology::Amounts& size) {
  TreeVectorGroup& group = parent.children.emplace_back();
  group.name = parent.name + "-" + std::to_string(parent.children.size());
  if (!level.empty()) group.required = level;
  group.min_pods = static_cast<std::int64_t>(pods);
  while (group.pods.size() < pods)
    group.pods.push_back({group.name + "." + std::to_string(group.pods.size()), size});
}

TEST(TreeBudget, IsNotSpentOnFullDomainsWhileOthersHaveRoom) {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    std::mt19937_64 random(seed);
    TreeVector vector = used_blocks(random);
    TreeVectorGroup tree;
    tree.name = "g";
    for (int b = 0; b < 12; ++b) {
      TreeVectorGroup& block = tree.children.emplace_back();
      block.name = "b" + std::to_string(b);
      if (seed % 4 != 0) block.required = "block";
      for (int g = 0; g < 8; ++g) {
        const std::uint64_t size = random() % (2 + seed);
        add_mixed_group(block, g == 0 ? "" : "rack", 1 + random() % 12,
                        gpus_and_cpu(4 - size % 4, 4 + size * 23 % 60, 1));
      }
    }
    vector.gangs.push_back({"g", tree, std::nullopt});
    const auto result =
        TreeWorld(vector).place(vector.gangs[0], config::Profile().search_tree_steps);
    ASSERT_EQ(result.verdict, solver::TreeVerdict::kPlaced) << "seed " << seed;
    EXPECT_EQ(broken_rules(vector, {{"g", result.places}}), std::vector<std::string>());
  }
}

/// Pods of 3 and of 4 GPUs need a host each. No block has 135 such hosts, but most have the GPUs.
TEST(TreeBudget, IsNotNeededWhereLargePodsLeaveNoHostsForSmallOnes) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    std::mt19937_64 random(seed);
    TreeVector vector = used_blocks(random);
    TreeVectorGroup tree;
    tree.name = "g";
    tree.required = "block";
    for (std::uint64_t g = 0; g < 27; ++g)
      add_mixed_group(tree, "rack", 4 + g % 3, gpus_and_cpu(g < 9 ? 4 : 3, 1, 1));
    vector.gangs.push_back({"g", tree, std::nullopt});
    EXPECT_EQ(TreeWorld(vector).place(vector.gangs[0], 2'000).verdict,
              solver::TreeVerdict::kRefused);
  }
}

}  // namespace
}  // namespace tessera::test
