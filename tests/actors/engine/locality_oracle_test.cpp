// SPDX-License-Identifier: Apache-2.0
// Compares the racks of a gang with a search through all sets of racks, on small clusters of two to
// four levels. The oracle counts GPUs, and shares no code with the solver.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <format>
#include <iostream>
#include <optional>
#include <ranges>

#include "tests/support/cluster_builder.h"
#include "tests/support/random_world.h"
#include "tests/support/soak.h"

namespace tessera::test::locality_oracle_test {
namespace {

using topology::Symbol;

constexpr const char* kZone = "tessera.test/zone";

struct Host {
  std::int64_t gpus = 0, free = 0;
};
struct Rack {
  std::array<std::int64_t, 2> above;  // its zone and block
  std::vector<Host> hosts;
};

struct Job {
  std::int64_t pods = 0, gpus = 0, slice = 1;
  std::int64_t leader_gpus = 0;  // With 0, it has no leader.
  bool is_tree = false;
};

/// The lower, the better: first the height of the domain that holds all pods, then the racks.
using Extent = std::pair<int, int>;

class Scene {
 public:
  explicit Scene(Dice& dice) : upper_levels_(static_cast<std::size_t>(dice.between(0, 2))) {
    const std::int64_t count = dice.between(4, 9);
    for (std::int64_t r = 0; r < count; ++r) {
      const std::int64_t block = dice.below(4), busy = dice.between(10, 70);
      Rack& rack = racks_.emplace_back(Rack{{block / 2, block}, {}});
      for (std::int64_t h = dice.between(1, 5); h > 0; --h) {
        const std::int64_t gpus = dice.percent(20) ? 8 : 4;
        rack.hosts.push_back(
            {gpus, dice.percent(static_cast<int>(busy)) ? dice.below(gpus) : gpus});
      }
    }
  }

  /// Returns nothing if no set of racks holds the job.
  std::optional<Extent> best(const Job& job, std::int64_t Host::*room,
                             bool counts_height = true) const {
    std::optional<Extent> found;
    for (unsigned set = 1; set < 1U << racks_.size(); ++set) {
      const Extent extent{counts_height ? extent_of(set).first : 0, std::popcount(set)};
      if ((!found || extent < *found) && holds(set, job, room)) found = extent;
    }
    return found;
  }

  std::int64_t most_in_one_rack(std::int64_t gpus) const {
    const auto pods_in = [&](const Rack& rack) {
      return std::ranges::fold_left(
          rack.hosts, std::int64_t{0},
          [&](std::int64_t sum, const Host& each) { return sum + each.free / gpus; });
    };
    return std::ranges::max(racks_ | std::views::transform(pods_in));
  }

  struct Result {
    std::optional<Extent> extent = {};
    std::int64_t pods = 0;
    std::string text = {};
  };
  Result place(const solver::Gang& gang, const core::EngineOptions& options = {}) const {
    ClusterBuilder cluster = builder();
    cluster.workload("job", gang.pod_sets).gang = gang;
    core::Inventory inventory = cluster.build();
    std::vector<topology::TopologyLevel>& levels = inventory.topologies[0].levels;
    levels.insert(levels.begin(), {Symbol(kZone), "zone", ""});
    levels.erase(levels.begin(), levels.begin() + static_cast<std::ptrdiff_t>(2 - upper_levels_));
    core::OfflineScheduler engine(inventory, options);
    const std::vector<core::Decision> decisions = engine.run(waiting(inventory));
    Result result{.text = text(engine, decisions)};
    unsigned set = 0;
    for (const core::PodSetDecision& each : decisions[0].pod_sets) {
      const topology::DomainTree& tree = engine.view(each.topology_flavor, each.open)->tree();
      for (const solver::LeafPods& on : each.placement) {
        set |= 1U << (tree.value(tree.domain_of(on.leaf)).view()[1] - '0');
        result.pods += on.pods;
      }
    }
    if (set != 0) result.extent = extent_of(set);
    return result;
  }

 private:
  ClusterBuilder builder() const {
    ClusterBuilder cluster;
    for (const auto [r, rack] : std::views::enumerate(racks_)) {
      for (const auto [h, host] : std::views::enumerate(rack.hosts)) {
        const std::string name = std::format("h{}-{}", r, h);
        cluster.hosts(std::format("b{}/r{}/{}:{}", rack.above[1], r, name, host.gpus));
        cluster.node(name).labels.set(Symbol(kZone), Symbol(std::to_string(rack.above[0])));
        cluster.bound_pod(name, name, host.gpus - host.free);
      }
    }
    return cluster;
  }

  Extent extent_of(unsigned set) const {
    const Rack& first = racks_[static_cast<std::size_t>(std::countr_zero(set))];
    int height = std::popcount(set) > 1 ? 1 : 0;
    for (std::size_t r = 0; r < racks_.size(); ++r) {
      for (std::size_t up = 0; (set >> r & 1U) != 0 && up < upper_levels_; ++up) {
        if (racks_[r].above.at(1 - up) != first.above.at(1 - up))
          height = std::max(height, 2 + static_cast<int>(up));
      }
    }
    return {height, std::popcount(set)};
  }

  bool holds(unsigned set, const Job& job, std::int64_t Host::*room) const {
    const auto fits_beside = [&](const Host* leader) {
      std::int64_t pods = 0;
      for (std::size_t r = 0; r < racks_.size(); ++r) {
        std::int64_t own = 0;
        for (const Host& each : racks_[r].hosts)
          own += (each.*room - (&each == leader ? job.leader_gpus : 0)) / job.gpus;
        pods += (set >> r & 1U) != 0 ? own - own % job.slice : 0;
      }
      return pods >= job.pods;
    };
    for (std::size_t r = 0; r < racks_.size(); ++r) {
      const auto leads = [&](const Host& each) {
        return each.*room >= job.leader_gpus && fits_beside(&each);
      };
      if ((set >> r & 1U) != 0 && std::ranges::any_of(racks_[r].hosts, leads)) return true;
    }
    return false;
  }

  std::size_t upper_levels_;
  std::vector<Rack> racks_;
};

Job random_job(Dice& dice, bool is_tree, bool has_leader) {
  Job job{0, dice.percent(50) ? 4 : dice.between(1, 3), dice.percent(30) ? dice.between(2, 3) : 1};
  job.pods = job.slice * dice.between(2, std::max<std::int64_t>(2, 50 / job.gpus / job.slice));
  job.leader_gpus = has_leader ? dice.between(1, 4) : 0;
  job.is_tree = is_tree;
  return job;
}

solver::GangGroup leaf(std::uint32_t self, std::uint32_t pod_set, std::int64_t least) {
  solver::GangGroup group;
  group.name = self == 0 ? "" : std::to_string(self);
  group.end = self + 1;
  group.pods_begin = pod_set;
  group.pods_end = pod_set + 1;
  group.min_pods = least;
  return group;
}

solver::Gang gang_of(const Job& job) {
  solver::Gang gang{{pods("workers", job.pods, job.gpus)}};
  if (job.slice > 1) gang.pod_sets[0].topology.layers = {{Symbol(kRack), job.slice}};
  if (job.leader_gpus > 0) gang.pod_sets.push_back(pods("leader", 1, job.leader_gpus));
  if (!job.is_tree) {
    for (solver::PodSet& each : gang.pod_sets) {
      each.topology.preferred = Symbol(kRack);
      each.unit = job.leader_gpus > 0 ? "all" : "";
    }
    return gang;
  }
  gang.groups.resize(1);
  for (std::uint32_t p = 0; p < gang.pod_sets.size(); ++p)
    gang.groups.push_back(leaf(p + 1, p, gang.pod_sets[p].count));
  gang.groups[0].end = static_cast<std::uint32_t>(gang.groups.size());
  gang.groups[0].min_children = std::ssize(gang.pod_sets);
  gang.groups[0].topology.preferred = Symbol(kRack);
  return gang;
}

struct Tally {
  int spread = 0, missed = 0, missed_by_kueue = 0;
};

Tally compare(bool is_tree, bool has_leader) {
  Tally tally;
  for (unsigned seed = 0; seed < soaked(1500U, 100U); ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const Scene scene(dice);
    const Job job = random_job(dice, is_tree, has_leader);
    const std::optional<Extent> best = scene.best(job, &Host::free);
    const Scene::Result got = scene.place(gang_of(job), {.solver_threads = 1});
    EXPECT_EQ(got.extent.has_value(), best.has_value()) << got.text;
    EXPECT_GE(got.extent, best);
    if (seed % 10 == 0) {
      EXPECT_EQ(scene.place(gang_of(job), {.solver_threads = 2, .parallel_leaves = 0}).text,
                got.text);
    }
    core::EngineOptions tightest{.solver_threads = 1};
    tightest.profile.preferred = config::Algorithm::kBestFit;
    tightest.profile.tree_domains = config::DomainChoice::kTightest;
    tally.spread += best && best->second > 1 ? 1 : 0;
    tally.missed += got.extent == best ? 0 : 1;
    tally.missed_by_kueue += scene.place(gang_of(job), tightest).extent == best ? 0 : 1;
  }
  EXPECT_GT(tally.missed_by_kueue, tally.spread / 50);
  return tally;
}

TEST(FewestRacks, AreFoundForEqualPods) {
  EXPECT_EQ(compare(false, false).missed, 0);
  EXPECT_EQ(compare(true, false).missed, 0);
}

TEST(FewestRacks, AreFoundForALeaderAndItsWorkers) { EXPECT_EQ(compare(false, true).missed, 0); }

TEST(FewestRacks, AreRarelyMissedForTheUnequalGroupsOfATree) {
  const Tally tally = compare(true, true);
  std::cout << std::format("{} of {} gangs of several racks have too many, and {} with Tightest\n",
                           tally.missed, tally.spread, tally.missed_by_kueue);
  EXPECT_LE(tally.missed, tally.spread / 8);
  EXPECT_LE(tally.missed, tally.missed_by_kueue / 4);
}

TEST(LocalityWait, EndsAtOnceIfAndOnlyIfAsFewRacksAsOnTheEmptyClusterHaveRoom) {
  int waits = 0;
  for (unsigned seed = 0; seed < soaked(1000U, 100U); ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const Scene scene(dice);
    const Job job = random_job(dice, seed % 2 == 0, false);
    const std::optional<Extent> now = scene.best(job, &Host::free, false);
    if (!now) continue;
    core::EngineOptions options{.solver_threads = 1};
    options.profile.locality_wait = config::kNanosPerHour;
    const Scene::Result got = scene.place(gang_of(job), options);
    if (now == scene.best(job, &Host::gpus, false)) {
      EXPECT_EQ(got.extent.value_or(Extent()).second, now->second) << got.text;
    } else {
      EXPECT_EQ(got.text, "job Waits Locality");
      ++waits;
    }
  }
  EXPECT_GT(waits, 10);
}

TEST(MostPods, AreInTheRackOfAGangThatMayStartSmall) {
  for (unsigned seed = 0; seed < soaked(500U, 50U); ++seed) {
    SCOPED_TRACE(seed);
    Dice dice(seed);
    const Scene scene(dice);
    const std::int64_t gpus = dice.between(1, 4), count = dice.between(2, 20 / gpus);
    solver::Gang gang{{pods("workers", count, gpus)}, {leaf(0, 0, 1)}};
    gang.groups[0].topology.required = Symbol(kRack);
    EXPECT_EQ(scene.place(gang).pods, std::min(count, scene.most_in_one_rack(gpus)));
    std::swap(gang.groups[0].topology.required, gang.groups[0].topology.preferred);
    if (const std::optional<Extent> best = scene.best({count, gpus}, &Host::free)) {
      EXPECT_EQ(scene.place(gang).extent, best);
    }
  }
}

}  // namespace
}  // namespace tessera::test::locality_oracle_test
