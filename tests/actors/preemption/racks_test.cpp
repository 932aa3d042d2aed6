// SPDX-License-Identifier: Apache-2.0
// The searches that evaluate racks as tasks, against an oracle that only adds up GPUs.
#include <gtest/gtest.h>

#include <numeric>

#include "actors/engine/local_engine.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/random_world.h"
#include "tests/support/soak.h"

namespace tessera::core {
namespace {

constexpr std::int64_t kHostsOfRack = 4, kRacksOfBlock = 2;

/// Hosts have 4 GPUs. The running gangs have two pods of one GPU, and leave in their order: it is
/// that of their priorities and of their limits.
class RackScene {
 public:
  RackScene(test::Dice& dice, std::int64_t racks)
      : hosts_(racks * kHostsOfRack),
        domain_(kHostsOfRack * (dice.percent(50) ? 1 : kRacksOfBlock)) {
    for (std::int64_t h = 0; h < hosts_; ++h) {
      builder_.hosts("b" + std::to_string(h / kHostsOfRack / kRacksOfBlock) + "/r" +
                     std::to_string(h / kHostsOfRack) + "/" + host(h) + ":4");
    }
    builder_.flavor("f").queue("q", {"f"}, 1'000'000).preemption.within_queue =
        PreemptionPolicy::Whom::kLowerPriority;
    for (std::int64_t gpu = 0; gpu < 4 * hosts_; ++gpu) {
      pods_.push_back(gpu / 4);
      std::swap(pods_.back(), pods_[static_cast<std::size_t>(dice.below(gpu + 1))]);
    }
    for (std::size_t g = 0; g < gangs(); ++g) {
      const std::int64_t a = pods_[2 * g], b = pods_[2 * g + 1];
      Workload& running =
          builder_.admitted(std::to_string(g), test::pods("main", 2, 1),
                            a == b ? host(a) + ":2" : host(a) + ":1 " + host(b) + ":1", "f");
      running.priority = static_cast<std::int64_t>(g);
      running.limit = end_of(g);
      running.status.admitted_at = 0;
    }
    gpus_ = dice.between(1, 4);
    count_ = dice.between(1, domain_);
  }

  std::size_t gangs() const { return pods_.size() / 2; }
  static std::int64_t end_of(std::size_t gang) {
    return 1'000'000'000 * static_cast<std::int64_t>(1 + gang);
  }

  bool fits_without(const std::set<std::size_t>& gone) const {
    std::vector<std::int64_t> free(static_cast<std::size_t>(hosts_));
    for (const std::size_t g : gone) {
      for (const std::size_t pod : {2 * g, 2 * g + 1}) ++free[static_cast<std::size_t>(pods_[pod])];
    }
    for (auto first = free.begin(); first != free.end(); first += domain_) {
      const auto add = [&](std::int64_t pods, std::int64_t gpus) { return pods + gpus / gpus_; };
      if (std::accumulate(first, first + domain_, std::int64_t{0}, add) >= count_) return true;
    }
    return false;
  }

  /// Returns the first gangs that are enough, or none if the first `most` are not.
  std::set<std::size_t> first_enough(std::size_t most) const {
    std::set<std::size_t> gone;
    while (gone.size() < most && !fits_without(gone)) gone.insert(gone.size());
    return fits_without(gone) ? gone : std::set<std::size_t>();
  }

  /// Submits the waiting gang to a new engine, and returns the first record.
  std::shared_ptr<const CycleRecord> run(EngineOptions options, std::size_t priority) {
    options.parallel_leaves = 0;
    options.now = 0;
    LocalEngine engine(std::make_shared<const Definitions>(builder_.build()), options, {});
    const char* level = domain_ == kHostsOfRack ? test::kRack : test::kBlock;
    Workload waits = test::ClusterBuilder().workload(
        "waits", {test::required(test::pods("main", count_, gpus_), level)});
    waits.priority = static_cast<std::int64_t>(priority);
    waits.created = 0;
    engine.submit({Submit{std::make_shared<const Workload>(waits)}});
    auto record = engine.settle().at(0);
    // The free room alone rules out a search among few gangs that must fail.
    const bool must_count_racks = record->refused.at(0).preemption || options.profile.backfill;
    if (must_count_racks || options.solver_threads == 1) {
      EXPECT_EQ(engine.counters().parallel_searches > 0, options.solver_threads > 1);
    }
    return record;
  }

 private:
  static std::string host(std::int64_t number) { return "h" + std::to_string(number); }

  test::ClusterBuilder builder_;
  std::int64_t hosts_, domain_, gpus_ = 0, count_ = 0;
  std::vector<std::int64_t> pods_;  // These are their hosts.
};

TEST(RackTasks, TheVictimsAreThoseOfKueuesSearchForAnyNumberOfThreads) {
  std::size_t with_victims = 0, without = 0;
  for (std::uint64_t seed = 0; seed < test::soaked<std::uint64_t>(300, 40); ++seed) {
    test::Dice dice(seed);
    RackScene scene(dice, 2 * dice.between(1, 4));
    const auto priority =
        static_cast<std::size_t>(dice.between(0, static_cast<std::int64_t>(scene.gangs())));
    std::set<std::size_t> expected = scene.first_enough(priority);
    for (std::size_t gang = expected.size(); gang-- > 0;) {
      expected.erase(gang);
      if (!scene.fits_without(expected)) expected.insert(gang);
    }
    ++(expected.empty() ? without : with_victims);
    for (const int threads : {1, 2, 8}) {
      const auto record = scene.run({.solver_threads = threads}, priority);
      std::set<std::size_t> victims;
      if (const auto& preemption = record->refused.at(0).preemption) {
        for (const Victim& each : preemption->victims)
          victims.insert(std::stoul(each.held.workload->name));
      }
      ASSERT_EQ(victims, expected) << "seed " << seed << ", threads " << threads;
    }
  }
  EXPECT_GT(with_victims, 5U);
  EXPECT_GT(without, 5U);
}

TEST(RackTasks, AReservationOnALargeClusterIsTheEarliestForAnyNumberOfThreads) {
  for (std::uint64_t seed = 0; seed < 3; ++seed) {
    test::Dice dice(seed);
    RackScene scene(dice, 130);
    const std::int64_t expected = RackScene::end_of(scene.first_enough(scene.gangs()).size() - 1);
    config::Profile profile = config::backfill_profile();
    profile.limit_weight = profile.work_weight = profile.no_limit_delay = 0;
    for (const int threads : {1, 2, 8}) {
      const auto record = scene.run({.profile = profile, .solver_threads = threads}, 0);
      const std::vector<ReservedStart> starts =
          record->starts.value_or(std::vector<ReservedStart>());
      ASSERT_EQ(starts.size(), 1U) << "seed " << seed;
      EXPECT_EQ(starts[0].time, expected) << "seed " << seed << ", threads " << threads;
    }
  }
}

/// Each of the 12,870 sets of 8 gangs would do, and none is cheaper than another.
TEST(RackTasks, ASearchAmongSixteenGangsEndsWithItsBudget) {
  test::ClusterBuilder builder;
  builder.flavor("f").queue("q", {"f"}, 1000).preemption.within_queue =
      PreemptionPolicy::Whom::kLowerPriority;
  for (int i = 0; i < 16; ++i) {
    const std::string name = "h" + std::to_string(i);
    builder.hosts("b/r/" + name + ":4").admitted(name, test::pods("main", 1, 4), name + ":1", "f");
  }
  builder.workload("waits", {test::required(test::pods("main", 8, 4), test::kRack)}).priority = 1;
  EngineOptions options;
  options.profile.victims = config::Victims::kFewest;
  options.profile.victim_steps = 10;
  OfflineScheduler engine(builder.build(), options);
  const auto preemption = engine.run(test::waiting(engine.inventory())).at(0).preemption;
  ASSERT_NE(preemption, nullptr);
  EXPECT_EQ(preemption->victims.size(), 8U);
  EXPECT_TRUE(preemption->bounded);
}

}  // namespace
}  // namespace tessera::core
