// SPDX-License-Identifier: Apache-2.0
// Reclaims and displacements in old, shared clusters, against a brute force over all sets of
// borrowers.
#include <gtest/gtest.h>

#include <array>
#include <numeric>

#include "tests/support/cluster_builder.h"
#include "tests/support/random_world.h"
#include "tests/support/soak.h"

namespace tessera::test {
namespace {

enum class ReclaimRules : std::uint8_t { kClassical, kNested, kFair, kKai, kDisplacement };
enum class OwnerForm : std::uint8_t { kSlices, kSlicesInBlock, kTree, kTreeInBlock };

/// Two blocks have two racks of four hosts each. Three teams borrow in all of them, and the owner,
/// which is queue 0, asks for groups of whole hosts that each need one rack. A set of gangs is a
/// bit mask.
class OldCluster {
 public:
  OldCluster(Dice& dice, ReclaimRules rules)
      : rules_(rules), form_(static_cast<OwnerForm>(dice.below(4))) {
    const std::int64_t first = dice.between(2, 4);
    for (std::int64_t i = dice.between(1, 3); i > 0; --i)
      groups_.push_back(is_tree() ? dice.between(1, 4) : first);
    add_gangs(dice);
    // The teams own what the owner does not, so they borrow about as much as it needs.
    nominal_[0] = need() + 2 * dice.below(3);
    for (std::size_t q = 1; q < kQueues; ++q) nominal_.at(q) = usage(q, 0);
    for (std::int64_t all = std::reduce(nominal_.begin(), nominal_.end()); all > 4 * kHosts;) {
      std::int64_t& lender = nominal_.at(1 + static_cast<std::size_t>(dice.below(3)));
      const std::int64_t less = std::min<std::int64_t>(2, lender);
      lender -= less;
      all -= less;
    }
    if (rules == ReclaimRules::kDisplacement) {
      // The owner borrows, so it must not displace a gang that could then reclaim from it.
      lent_ = std::exchange(nominal_[0], 0);
    }
  }

  bool is_enough(unsigned gone) const {
    std::int64_t left = std::reduce(nominal_.begin(), nominal_.end(), lent_);
    for (std::size_t q = 1; q < kQueues; ++q) left -= usage(q, gone);
    if (left < need()) return false;
    std::array<bool, kHosts> is_used{};
    for (std::size_t g = 0; g < gangs_.size(); ++g) {
      for (const std::size_t host : gangs_[g].hosts) is_used.at(host) |= (gone >> g & 1U) == 0;
    }
    std::vector<std::int64_t> free(kHosts / 4);
    for (std::size_t host = 0; host < kHosts; ++host) free[host / 4] += is_used.at(host) ? 0 : 1;
    const bool needs_block = form_ == OwnerForm::kSlicesInBlock || form_ == OwnerForm::kTreeInBlock;
    return needs_block ? packs({free[0], free[1]}, 0) || packs({free[2], free[3]}, 0)
                       : packs(free, 0);
  }

  /// Each gang must go while its queue borrows, and its cohort too. No order allows more than that
  /// of the smallest first.
  bool is_legal(unsigned set) const {
    if (rules_ == ReclaimRules::kDisplacement) return may_be_displaced(set);
    unsigned gone = 0;
    for (std::size_t g = 0; g < gangs_.size(); ++g) {
      if ((set >> g & 1U) == 0) continue;
      const std::size_t q = gangs_[g].queue;
      const bool is_nested = rules_ == ReclaimRules::kNested && q >= 2;
      if (usage(q, gone) <= nominal_.at(q) ||
          (is_nested && usage(2, gone) + usage(3, gone) <= nominal_[2] + nominal_[3]))
        return false;
      gone |= 1U << g;
    }
    return true;
  }

  bool may_be_displaced(unsigned set) const {
    for (std::size_t g = 0; g < gangs_.size(); ++g) {
      const Borrower& each = gangs_[g];
      const bool could_reclaim = usage(each.queue, set) + each.gpus() <= nominal_.at(each.queue);
      if ((set >> g & 1U) != 0 && (could_reclaim || each.gpus() >= need())) return false;
    }
    return true;
  }

  std::int64_t gpus_of(unsigned set) const {
    std::int64_t sum = 0;
    for (std::size_t q = 1; q < kQueues; ++q) sum += usage(q, ~set);
    return sum;
  }

  /// Returns the fewest GPUs of a legal set. Gangs that are larger than the owner's do not count.
  std::optional<std::int64_t> best_set() const {
    const auto count = std::count_if(gangs_.begin(), gangs_.end(),
                                     [&](const Borrower& each) { return each.gpus() <= need(); });
    std::optional<std::int64_t> best;
    for (unsigned set = 0; set < 1U << static_cast<unsigned>(count); ++set) {
      if (gpus_of(set) < best.value_or(INT64_MAX) && is_legal(set) && is_enough(set))
        best = gpus_of(set);
    }
    return best;
  }

  bool has_spare_victim(unsigned set) const {
    for (std::size_t g = 0; g < gangs_.size(); ++g) {
      if ((set >> g & 1U) != 0 && is_enough(set ^ 1U << g)) return true;
    }
    return false;
  }

  /// Returns the gangs that the engine evicts.
  unsigned victims(config::Victims policy) const {
    core::EngineOptions options;
    options.now = 1000 * kOneSecond;
    options.profile.victims = policy;
    if (rules_ == ReclaimRules::kKai) options.profile.kai_actions = config::kReclaim;
    if (rules_ == ReclaimRules::kFair) options.fair_sharing = {config::FairStrategy{}};
    if (rules_ == ReclaimRules::kDisplacement) options.profile.protected_gpus = need();
    core::OfflineScheduler engine(inventory(), options);
    engine.run(waiting(engine.inventory()));
    unsigned set = 0;
    for (const core::Eviction& each : engine.evicted().all)
      set |= 1U << std::stoul(engine.workload(each.victim).name);
    return set;
  }

 private:
  static constexpr std::size_t kQueues = 4, kMostGangs = 13;
  static constexpr std::int64_t kHosts = 16, kOneSecond = 1'000'000'000;
  struct Borrower {
    std::size_t queue = 0;
    std::int64_t since = 0, pod_gpus = 4;
    std::vector<std::size_t> hosts = {};  // It has one pod on each.

    std::int64_t gpus() const { return pod_gpus * std::ssize(hosts); }
  };

  bool is_tree() const { return form_ == OwnerForm::kTree || form_ == OwnerForm::kTreeInBlock; }
  std::int64_t need() const { return 4 * std::reduce(groups_.begin(), groups_.end()); }
  std::int64_t usage(std::size_t queue, unsigned gone) const {
    std::int64_t sum = 0;
    for (std::size_t g = 0; g < gangs_.size(); ++g)
      sum += gangs_[g].queue == queue && (gone >> g & 1U) == 0 ? gangs_[g].gpus() : 0;
    return sum;
  }

  bool packs(std::vector<std::int64_t> free, std::size_t group) const {
    if (group == groups_.size()) return true;
    for (std::int64_t& rack : free) {
      rack -= groups_[group];
      if (rack >= 0 && packs(free, group + 1)) return true;
      rack += groups_[group];
    }
    return false;
  }

  /// Some gangs span racks, and some share their hosts. They are sorted by size.
  void add_gangs(Dice& dice) {
    std::vector<std::size_t> free(kHosts);
    std::iota(free.begin(), free.end(), 0);
    while (!free.empty() && gangs_.size() < kMostGangs) {
      std::vector<std::size_t> hosts;
      for (std::int64_t i = dice.percent(55) ? 1 : dice.between(2, 3); i > 0 && !free.empty();
           --i) {
        const auto next = free.begin() + (dice.percent(60) ? 0 : dice.below(std::ssize(free)));
        hosts.push_back(*next);
        free.erase(next);
      }
      const std::int64_t sharers = dice.percent(15) && gangs_.size() + 1 < kMostGangs ? 2 : 1;
      for (std::int64_t i = 0; i < sharers; ++i)
        gangs_.push_back(
            {1 + static_cast<std::size_t>(dice.below(3)), dice.below(900), 4 / sharers, hosts});
    }
    std::stable_sort(gangs_.begin(), gangs_.end(),
                     [](const Borrower& a, const Borrower& b) { return a.gpus() < b.gpus(); });
  }

  solver::Gang owner_gang() const {
    solver::Gang gang;
    if (!is_tree()) {
      solver::PodSet& all = gang.pod_sets.emplace_back(pods("main", need() / 4, 4));
      all.topology.layers = {{topology::Symbol(kRack), groups_[0]}};
      if (form_ == OwnerForm::kSlicesInBlock) all.topology.required = topology::Symbol(kBlock);
      return gang;
    }
    const auto count = static_cast<std::uint32_t>(groups_.size());
    gang.groups.resize(1 + count);
    gang.groups[0].end = 1 + count;
    gang.groups[0].min_children = count;
    if (form_ == OwnerForm::kTreeInBlock)
      gang.groups[0].topology.required = topology::Symbol(kBlock);
    for (std::uint32_t g = 1; g <= count; ++g) {
      solver::GangGroup& group = gang.groups[g];
      group.name = "g" + std::to_string(g);
      group.end = g + 1;
      group.pods_begin = g - 1;
      group.pods_end = g;
      group.min_pods = groups_[g - 1];
      group.topology.required = topology::Symbol(kRack);
      gang.pod_sets.push_back(pods(group.name, group.min_pods, 4));
      gang.pod_sets.back().topology.unconstrained = true;
    }
    return gang;
  }

  core::Inventory inventory() const {
    const bool is_kai = rules_ == ReclaimRules::kKai;
    ClusterBuilder builder;
    builder.flavor("f").cohort("inner", "all");
    for (std::int64_t h = 0; h < kHosts; ++h) {
      builder.hosts("b" + std::to_string(h / 8) + "/r" + std::to_string(h / 4) + "/h" +
                    std::to_string(h) + ":4");
    }
    for (std::size_t q = 0; q < kQueues; ++q) {
      const std::string name = "q" + std::to_string(q);
      if (is_kai) {
        builder.kai_queue(name, topology::kUnlimited).gpu.deserved = nominal_.at(q);
        continue;
      }
      builder
          .queue(name, {"f"}, nominal_.at(q),
                 rules_ == ReclaimRules::kNested && q >= 2 ? "inner" : "all")
          .preemption.within_cohort = core::PreemptionPolicy::Whom::kAny;
    }
    if (lent_ > 0) builder.queue("idle", {"f"}, lent_, "all");
    for (std::size_t g = 0; g < gangs_.size(); ++g) {
      std::string hosts;
      for (const std::size_t host : gangs_[g].hosts) hosts += " h" + std::to_string(host) + ":1";
      core::Workload& held =
          builder.admitted(std::to_string(g), pods("main", 1, gangs_[g].pod_gpus), hosts, "f",
                           "q" + std::to_string(gangs_[g].queue));
      held.status.admitted_at = gangs_[g].since * kOneSecond;
      held.queue_is_kai = is_kai;
    }
    const solver::Gang gang = owner_gang();
    core::Workload& owner = builder.workload("owner", gang.pod_sets, "q0");
    owner.gang = gang;
    owner.queue_is_kai = is_kai;
    owner.status.in_repair = rules_ == ReclaimRules::kDisplacement;
    return builder.build();
  }

  ReclaimRules rules_;
  OwnerForm form_;
  std::vector<std::int64_t> groups_;  // These are their pods.
  std::vector<Borrower> gangs_;
  std::array<std::int64_t, kQueues> nominal_{};
  std::int64_t lent_ = 0;  // An idle queue owns this.
};

struct ReclaimCase {
  const char* name;
  ReclaimRules rules;
  unsigned most_missed_percent = 4;
};
class ReclaimOracle : public testing::TestWithParam<ReclaimCase> {};

TEST_P(ReclaimOracle, EachSetIsLegalAndFewAreMissed) {
  constexpr unsigned kMostExcessPercent = 15;
  std::int64_t evicted = 0, needed = 0;
  unsigned found = 0, found_in_order = 0, missed = 0;
  for (std::uint64_t seed = 0; seed < soaked<std::uint64_t>(1500, 200); ++seed) {
    Dice dice(seed);
    const OldCluster cluster(dice, GetParam().rules);
    if (cluster.is_enough(0)) continue;
    const unsigned victims = cluster.victims(config::Victims::kLeastAtRisk);
    const std::optional<std::int64_t> best = cluster.best_set();
    if (victims == 0) {
      missed += best ? 1U : 0U;
      continue;
    }
    ASSERT_TRUE(cluster.is_legal(victims)) << "seed " << seed;
    ASSERT_TRUE(cluster.is_enough(victims)) << "seed " << seed;
    ASSERT_FALSE(cluster.has_spare_victim(victims)) << "seed " << seed;
    ++found;
    evicted += best ? cluster.gpus_of(victims) : 0;
    needed += best.value_or(0);
    found_in_order += cluster.victims(config::Victims::kKueue) != 0 ? 1U : 0U;
  }
  std::cout << "of " << found + missed << " clusters with a legal set, the search misses " << missed
            << ", and Kueue's order " << found + missed - found_in_order << "; it evicts "
            << evicted << " GPUs for " << needed << "\n";
  EXPECT_LE(100 * evicted, (100 + kMostExcessPercent) * needed);
  EXPECT_LE(100 * missed, GetParam().most_missed_percent * (found + missed) + 200);
  EXPECT_GT(found, found_in_order + found_in_order / 4);
}

INSTANTIATE_TEST_SUITE_P(Rules, ReclaimOracle,
                         testing::Values(ReclaimCase{"Classical", ReclaimRules::kClassical},
                                         ReclaimCase{"NestedCohorts", ReclaimRules::kNested},
                                         ReclaimCase{"FairSharing", ReclaimRules::kFair},
                                         ReclaimCase{"Kai", ReclaimRules::kKai},
                                         ReclaimCase{"Displacement", ReclaimRules::kDisplacement,
                                                     8}),
                         [](const auto& each) { return each.param.name; });

}  // namespace
}  // namespace tessera::test
