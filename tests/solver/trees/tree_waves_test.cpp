// SPDX-License-Identifier: Apache-2.0
// Searches on several threads: the answer, its places and its steps are those of one thread,
// however long each task takes.
#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <random>

#include "tests/support/trees/tree_oracle.h"

namespace tessera::test {
namespace {

constexpr std::int64_t kWaveSteps = 20'000'000;

/// Waits for a random number of turns of a counter, so that tasks end in any order.
std::function<void(std::size_t)> delays(std::uint64_t seed) {
  return [seed](std::size_t place) {
    std::mt19937_64 random(seed * 1'000 + place);
    std::atomic<std::uint64_t> turns{random() % 20'000};
    while (turns.load() > 0) turns.fetch_sub(1);
  };
}

/// Forty blocks of four racks of up to six hosts, and a gang of four sizes that nearly fills a
/// block.
TreeVector crowded_blocks(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  TreeVector out;
  out.levels = {"block", "rack"};
  for (int rack = 0; rack < 160; ++rack) {
    for (std::uint64_t n = 5 + random() % 2; n > 0; --n) {
      topology::NodeRecord& node = out.nodes.emplace_back();
      node.name = topology::Symbol("n" + std::to_string(out.nodes.size()));
      node.labels.set(topology::Symbol("block"), topology::Symbol(std::to_string(rack / 4)));
      node.labels.set(topology::Symbol("rack"), topology::Symbol(std::to_string(rack)));
      node.allocatable = {{topology::gpu_resource(), static_cast<std::int64_t>(4 + random() % 2)},
                          {topology::cpu_resource(), 100},
                          {topology::pods_resource(), 100}};
      node.ready = true;
    }
  }
  TreeVectorGroup tree;
  tree.name = "g";
  tree.required = "block";
  for (int g = 0; g < 8; ++g) {
    TreeVectorGroup& group = tree.children.emplace_back();
    group.name = "s" + std::to_string(g);
    group.required = "rack";
    group.min_pods = 2 + random() % 3;
    for (int p = 0; p < *group.min_pods; ++p) {
      group.pods.push_back({group.name + "." + std::to_string(p),
                            {{topology::gpu_resource(), 3 + g % 2},
                             {topology::cpu_resource(), 2 - g % 2},
                             {topology::pods_resource(), 1}}});
    }
  }
  out.gangs.push_back({"g", tree, std::nullopt});
  return out;
}

TEST(TreeWaves, AnswerStepsAndReasonsAreTheSameForAnyNumberOfThreads) {
  std::map<solver::TreeVerdict, int> in_waves;
  std::vector<std::tuple<solver::TreeVerdict, TreePlaces, std::int64_t, std::string>> on_one;
  for (const int threads : {1, 2, 4, 8}) {
    solver::Workers workers(threads, 0);
    for (std::uint64_t seed = 0; seed < 150; ++seed) {
      const TreeVector vector = seed % 5 == 0 ? crowded_blocks(seed) : draw_tree_world(seed);
      const std::int64_t steps = seed % 3 == 0 ? 20'000 : 300'000;
      const auto delay = delays(seed * 10 + static_cast<std::uint64_t>(threads));
      std::atomic<int> tasks = 0;
      TreeWorld world(vector);
      const auto result =
          world.place_in_waves(vector.gangs[0], steps, &workers, [&](std::size_t task) {
            ++tasks;
            delay(task);
          });
      const bool placed = result.verdict == solver::TreeVerdict::kPlaced;
      const std::tuple all(result.verdict, result.places, result.steps,
                           placed ? "" : world.why(vector.gangs[0], steps, &workers));
      if (threads == 1) on_one.push_back(all);
      if (threads == 1 && tasks > 1) ++in_waves[result.verdict];
      ASSERT_EQ(all, on_one[seed]) << "seed " << seed << ", " << threads << " threads";
    }
  }
  EXPECT_EQ(in_waves.size(), 3U);  // waves have placed, refused and run out of steps
}

/// A rack of eight hosts of 20 GPUs, and a group whose pods of six sizes need all but `spare` of
/// them.
TreeVector tight_rack(std::uint64_t seed, std::int64_t spare) {
  constexpr std::int64_t kHosts = 8, kGpus = 20;
  std::mt19937_64 random(seed);
  TreeVector out;
  out.levels = {"rack"};
  for (std::int64_t n = 0; n < kHosts; ++n) {
    topology::NodeRecord& node = out.nodes.emplace_back();
    node.name = topology::Symbol("n" + std::to_string(n));
    node.labels.set(topology::Symbol("rack"), topology::Symbol("r"));
    node.allocatable = {{topology::gpu_resource(), kGpus}, {topology::pods_resource(), 100}};
    node.ready = true;
  }
  TreeVectorGroup tree;
  tree.name = "g";
  tree.required = "rack";
  for (std::int64_t left = kHosts * kGpus - spare; left > 0;) {
    const auto size = std::min(left, static_cast<std::int64_t>(6 + random() % 6));
    left -= size;
    tree.pods.push_back({"p" + std::to_string(tree.pods.size()),
                         {{topology::gpu_resource(), size}, {topology::pods_resource(), 1}}});
  }
  tree.min_pods = static_cast<std::int64_t>(tree.pods.size());
  out.gangs.push_back({"g", tree, std::nullopt});
  return out;
}

TEST(TreeWaves, NoTrySpendsMoreThanTheGangHasLeft) {
  std::size_t bounded = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    const TreeVector vector = tight_rack(seed, 1);
    constexpr std::int64_t kFewSteps = 1'000;
    const auto result = TreeWorld(vector).place_in_waves(vector.gangs[0], kFewSteps, nullptr, {});
    if (result.verdict != solver::TreeVerdict::kBounded) continue;
    ++bounded;
    EXPECT_LE(result.steps, kFewSteps + 100) << "seed " << seed;
  }
  EXPECT_GT(bounded, 5U);
}

TEST(TreeWaves, AgreeWithTryingEveryWay) {
  for (std::uint64_t seed = 5'000;
       seed < (std::getenv("TESSERA_SOAK") != nullptr ? 105'000 : 7'000); ++seed) {
    const TreeVector vector = draw_tree_world(seed);
    TreeWorld world(vector);
    const TreeWorld::Result result = world.place_in_waves(vector.gangs[0], kWaveSteps, nullptr, {});
    ASSERT_EQ(result.verdict == solver::TreeVerdict::kPlaced, tree_fits(vector, vector.gangs[0]))
        << "seed " << seed;
    ASSERT_EQ(broken_rules(vector, {{vector.gangs[0].name, result.places}}),
              std::vector<std::string>())
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace tessera::test
