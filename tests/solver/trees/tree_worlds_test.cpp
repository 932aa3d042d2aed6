// SPDX-License-Identifier: Apache-2.0
// Random small worlds with gang trees: what the search says is what trying everything says.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "tests/support/trees/tree_oracle.h"

namespace tessera::test {
namespace {

constexpr std::int64_t kWorldSteps = 20'000'000;

TEST(TreeWorlds, AGangIsPlacedExactlyIfSomeWayExists) {
  const std::uint64_t worlds = std::getenv("TESSERA_SOAK") != nullptr ? 100'000 : 3'000;
  std::uint64_t placed = 0;
  for (std::uint64_t seed = 0; seed < worlds; ++seed) {
    const TreeVector vector = draw_tree_world(seed);
    const TreeVectorGang& gang = vector.gangs[0];
    TreeWorld world(vector);
    const TreeWorld::Result result = world.place(gang, kWorldSteps);
    ASSERT_EQ(result.verdict == solver::TreeVerdict::kPlaced, tree_fits(vector, gang))
        << "seed " << seed;
    std::map<std::string, TreePlaces> places{{gang.name, result.places}};
    if (result.verdict == solver::TreeVerdict::kPlaced) {
      ++placed;
      for (const auto& [pod, node] : world.extend(gang, kWorldSteps).places) {
        places[gang.name].emplace(pod, node);
      }
    } else {
      ASSERT_TRUE(result.places.empty()) << "seed " << seed;
    }
    ASSERT_EQ(broken_rules(vector, places), std::vector<std::string>()) << "seed " << seed;
  }
  // Both answers are common.
  EXPECT_GT(placed, worlds / 5);
  EXPECT_LT(placed, worlds * 4 / 5);
}

/// Other names for groups, and the children and pods of each in the reverse order.
void turn_round(TreeVectorGroup& group) {
  group.name = "x" + group.name;
  std::reverse(group.children.begin(), group.children.end());
  std::reverse(group.pods.begin(), group.pods.end());
  for (TreeVectorGroup& child : group.children) turn_round(child);
}

TEST(TreeWorlds, NamesAndOrderNeverDecideWhetherAGangFits) {
  for (std::uint64_t seed = 0; seed < 3'000; ++seed) {
    TreeVector vector = draw_tree_world(seed);
    const auto verdict = TreeWorld(vector).place(vector.gangs[0], kWorldSteps).verdict;
    turn_round(vector.gangs[0].tree);
    for (TreeBound& bound : vector.bound) bound.group = "x" + bound.group;
    std::reverse(vector.nodes.begin(), vector.nodes.end());
    for (topology::NodeRecord& node : vector.nodes) {
      for (const std::string& level : vector.levels) {
        const auto value = node.labels.find(topology::Symbol(level));
        if (value)
          node.labels.set(topology::Symbol(level),
                          topology::Symbol(std::to_string('9' - value->view().back())));
      }
    }
    const TreeWorld::Result whole = TreeWorld(vector).extend(vector.gangs[0], kWorldSteps);
    ASSERT_EQ(whole.verdict, verdict) << "seed " << seed;
    ASSERT_EQ(broken_rules(vector, {{"g", whole.places}}), std::vector<std::string>())
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace tessera::test
