// SPDX-License-Identifier: Apache-2.0
// Fewest against a brute force over all sets of up to nine gangs, by Kueue's rules and by KAI's,
// and KAI's shares against their definition.
#include <gtest/gtest.h>

#include <algorithm>
#include <bit>
#include <functional>
#include <numeric>
#include <random>

#include "actors/quota/kai_shares.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/soak.h"

namespace tessera::test {
namespace {

constexpr std::int64_t kNanos = 1'000'000'000, kNowSeconds = 1000;
constexpr std::size_t kRacks = 2, kRackHosts = 3;

struct Dice {
  std::mt19937 random;
  /// From `least` to `most`.
  std::int64_t operator()(std::int64_t least, std::int64_t most) {
    return least +
           static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(most - least + 1));
  }
  std::size_t below(std::size_t count) { return random() % count; }
};

struct Runner {
  std::size_t queue = 0;
  std::int64_t priority = 0, since = 0, pod_gpus = 0;
  std::vector<std::size_t> hosts = {};  // one pod on each

  std::int64_t gpus() const { return pod_gpus * std::ssize(hosts); }
};

/// A full cluster, and a gang of queue 0 that needs one rack. A set of gangs is a bit mask.
struct Scene {
  Scene(Dice& dice, std::size_t queues)
      : pods(dice(1, 3)), pod_gpus(std::int64_t{1} << dice(0, 2)), priority(dice(1, 3)) {
    for (std::int64_t i = 0; i < 40 && gangs.size() < 9; ++i) {
      Runner gang{dice.below(queues), dice(0, 3), i * 20 + dice(0, 19), dice(1, 4)};
      const auto free = free_gpus(0);
      for (std::size_t host = 0; host < free.size(); ++host) {
        if (free[host] >= gang.pod_gpus && dice(0, 3) == 0) gang.hosts.push_back(host);
      }
      if (!gang.hosts.empty()) gangs.push_back(gang);
    }
    // The order in which both schedulers take victims.
    std::sort(gangs.begin(), gangs.end(), [](const Runner& a, const Runner& b) {
      return std::pair(a.priority, -a.since) < std::pair(b.priority, -b.since);
    });
  }

  std::vector<std::int64_t> free_gpus(unsigned gone) const {
    std::vector<std::int64_t> free(kRacks * kRackHosts, 4);
    for (std::size_t g = 0; g < gangs.size(); ++g) {
      for (const std::size_t host : gangs[g].hosts)
        free[host] -= (gone >> g & 1) != 0 ? 0 : gangs[g].pod_gpus;
    }
    return free;
  }
  bool has_room(unsigned gone) const {
    std::array<std::int64_t, kRacks> room{};
    const auto free = free_gpus(gone);
    for (std::size_t host = 0; host < free.size(); ++host)
      room.at(host / kRackHosts) += free[host] / pod_gpus;
    return std::max(room[0], room[1]) >= pods;
  }
  std::int64_t usage(std::size_t queue, unsigned gone) const {
    std::int64_t sum = 0;
    for (std::size_t g = 0; g < gangs.size(); ++g)
      sum += gangs[g].queue == queue && (gone >> g & 1) == 0 ? gangs[g].gpus() : 0;
    return sum;
  }
  std::int64_t need() const { return pods * pod_gpus; }
  /// True if `may_go` holds for each gang of the set, with those before it gone.
  bool in_turn(unsigned set, const std::function<bool(const Runner&, unsigned)>& may_go) const {
    for (std::size_t g = 0; g < gangs.size(); ++g) {
      if ((set >> g & 1) != 0 && !may_go(gangs[g], set & ((1U << g) - 1))) return false;
    }
    return true;
  }
  using Cost = std::tuple<std::int64_t, int, std::int64_t>;
  /// The highest rank comes first. Gangs of the own queue rank above all others.
  Cost cost(unsigned set) const {
    std::int64_t rank = 0, lost = 0;
    for (std::size_t g = 0; g < gangs.size(); ++g) {
      if ((set >> g & 1) == 0) continue;
      rank = std::max(rank, gangs[g].priority + (gangs[g].queue == 0 ? 10 : 0));
      lost += gangs[g].gpus() * (kNowSeconds - gangs[g].since);
    }
    return {rank, std::popcount(set), lost};
  }

  /// The victims that the engine chooses. Nothing: the gang neither starts nor evicts.
  std::optional<unsigned> victims(ClusterBuilder builder, bool kai) const {
    for (std::size_t host = 0; host < kRacks * kRackHosts; ++host)
      builder.hosts("b/r" + std::to_string(host / kRackHosts) + "/h" + std::to_string(host) + ":4");
    for (std::size_t g = 0; g < gangs.size(); ++g) {
      std::string hosts;
      for (const std::size_t host : gangs[g].hosts) hosts += " h" + std::to_string(host) + ":1";
      core::Workload& held =
          builder.admitted(std::to_string(g), test::pods("main", 1, gangs[g].pod_gpus), hosts, "f",
                           "q" + std::to_string(gangs[g].queue));
      held.priority = gangs[g].priority;
      held.status.admitted_at = gangs[g].since * kNanos;
      held.queue_is_kai = kai;
    }
    core::Workload& asks =
        builder.workload("new", {required(test::pods("main", pods, pod_gpus), kRack)}, "q0");
    asks.priority = priority;
    asks.queue_is_kai = kai;
    core::EngineOptions options;
    options.now = kNowSeconds * kNanos;
    options.profile.victims = config::Victims::kFewest;
    options.profile.kai_actions = kai ? config::kReclaim : 0;
    core::OfflineScheduler engine(builder.build(), options);
    if (engine.run(waiting(engine.inventory()))[0].outcome == core::Outcome::kPlaced) return 0;
    unsigned set = 0;
    for (const core::Eviction& each : engine.evicted().all)
      set |= 1U << std::stoi(engine.workload(each.victim).name);
    return set == 0 ? std::nullopt : std::optional(set);
  }

  /// Returns the number of victims.
  int expect_best(std::optional<unsigned> got, const std::function<bool(unsigned)>& serves) const {
    std::optional<Cost> best;
    for (unsigned set = 0; set < 1U << gangs.size(); ++set) {
      if ((!best || cost(set) < *best) && has_room(set) && serves(set)) best = cost(set);
    }
    EXPECT_EQ(got ? std::optional(cost(*got)) : std::nullopt, best);
    EXPECT_TRUE(!got || (has_room(*got) && serves(*got)));
    return best ? std::get<1>(*best) : 0;
  }

  std::vector<Runner> gangs;
  std::int64_t pods, pod_gpus, priority;
};

TEST(VictimsOracle, FewestFindsTheBestSetThatKueuesRulesAllow) {
  using Whom = core::PreemptionPolicy::Whom;
  const unsigned seeds = std::getenv("TESSERA_SOAK") != nullptr ? 100'000 : soaked(4000U, 2000U);
  unsigned several = 0;
  for (unsigned seed = 0; seed < seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Dice dice{std::mt19937(seed)};
    const Scene scene(dice, 2);
    const std::int64_t own = scene.need() + dice(0, 14), other = dice(0, 12);
    const Whom in_cohort =
        std::array{Whom::kNever, Whom::kLowerPriority, Whom::kAny}.at(dice.below(3));
    ClusterBuilder builder;
    builder.flavor("f").queue("q0", {"f"}, own, "c").preemption = {Whom::kLowerPriority, in_cohort};
    builder.queue("q1", {"f"}, other, "c");
    const auto serves = [&](unsigned set) {
      // A queue reclaims only from below its quota, and only what it gets without borrowing.
      const bool reclaims = scene.usage(0, 0) < own && scene.usage(0, set) + scene.need() <= own &&
                            in_cohort != Whom::kNever;
      return scene.usage(0, set) + scene.usage(1, set) + scene.need() <= own + other &&
             scene.in_turn(set, [&](const Runner& gang, unsigned gone) {
               const bool lower = gang.priority < scene.priority;
               return gang.queue == 0 ? lower
                                      : reclaims && scene.usage(1, gone) > other &&
                                            (lower || in_cohort == Whom::kAny);
             });
    };
    several += scene.expect_best(scene.victims(builder, false), serves) > 1 ? 1U : 0U;
  }
  EXPECT_GT(several, seeds / 10);
}

/// A KAI Queue and its GPUs. Parents come before their children.
struct PlainQueue {
  std::optional<std::size_t> parent;
  std::int64_t deserved = 0, weight = 0, priority = 0, request = 0, fair = 0;
};

/// One priority gets `left` by weight, in rounds. Adds those that were rounded down to `next`.
void divide_by_weight(const std::vector<PlainQueue*>& equals, std::int64_t& left,
                      std::vector<PlainQueue*>& next) {
  std::multimap<std::int64_t, PlainQueue*, std::greater<>> remainders;
  for (bool again = true; again && left > 0;) {
    std::vector<PlainQueue*> asking = equals;
    std::erase_if(asking,
                  [](const PlainQueue* q) { return q->fair >= q->request || q->weight == 0; });
    std::int64_t sum = 0;
    for (const PlainQueue* q : asking) sum += q->weight;
    const std::int64_t amount = left;
    again = false;
    remainders.clear();
    for (PlainQueue* q : asking) {
      const bool satisfied = (q->request - q->fair) * sum <= amount * q->weight;
      const std::int64_t given = satisfied ? q->request - q->fair : amount * q->weight / sum;
      q->fair += given;
      left -= given;
      again = again || satisfied;
      if (!satisfied && amount * q->weight % sum > 0)
        remainders.emplace(amount * q->weight % sum, q);
    }
  }
  for (const auto& [remainder, q] : remainders) next.push_back(q);
}

void divide(std::vector<PlainQueue>& all, std::optional<std::size_t> parent, std::int64_t left) {
  std::array<std::vector<PlainQueue*>, 2> by_priority;
  for (PlainQueue& q : all) {
    if (q.parent != parent) continue;
    q.fair = std::min(q.deserved, q.request);
    left = std::max<std::int64_t>(0, left - q.fair);
    by_priority.at(q.priority == 1 ? 0 : 1).push_back(&q);
  }
  std::vector<PlainQueue*> next;
  for (const auto& equals : by_priority) divide_by_weight(equals, left, next);
  for (PlainQueue* q : next) q->fair += left-- > 0 ? 1 : 0;
}

/// q0 to q3 are leaves, below up to three others. All limits are unlimited.
struct PlainTree {
  static constexpr std::size_t kInner = 3, kLeaves = 4;

  PlainTree(Dice& dice, const Scene& scene) {
    builder.flavor("f");
    for (std::size_t i = 0; i < kInner + kLeaves; ++i) {
      PlainQueue q{std::nullopt, dice(0, 10), dice(0, 3), dice(0, 1)};
      if (i > 0 && dice(0, 3) > 0) q.parent = dice.below(std::min(i, kInner));
      queues.push_back(q);
      core::KaiQueueRecord& record =
          builder.kai_queue(name(i), topology::kUnlimited, q.parent ? name(*q.parent) : "");
      record.gpu = {q.deserved, topology::kUnlimited, q.weight * 1000};
      record.priority = q.priority;
    }
    for (std::size_t i = 0; i < queues.size(); ++i)
      queues[i].request = held(scene, i, 0) + (is_within(kInner, i) ? scene.need() : 0);
    divide(queues, std::nullopt, kRacks * kRackHosts * 4);
    for (std::size_t i = 0; i < kInner; ++i) divide(queues, i, queues[i].fair);
  }

  static std::string name(std::size_t i) {
    return i < kInner ? "p" + std::to_string(i) : "q" + std::to_string(i - kInner);
  }
  bool is_within(std::optional<std::size_t> queue, std::size_t top) const {
    while (queue && queue != top) queue = queues[*queue].parent;
    return queue.has_value();
  }
  std::int64_t held(const Scene& scene, std::size_t top, unsigned gone) const {
    std::int64_t sum = 0;
    for (std::size_t leaf = 0; leaf < kLeaves; ++leaf)
      sum += is_within(kInner + leaf, top) ? scene.usage(leaf, gone) : 0;
    return sum;
  }
  /// The highest queue that has the first leaf and not the second.
  std::size_t side(std::size_t leaf, std::size_t other) const {
    std::size_t at = kInner + leaf;
    while (queues[at].parent && !is_within(kInner + other, *queues[at].parent))
      at = *queues[at].parent;
    return at;
  }

  bool may_reclaim(const Scene& scene, unsigned set) const {
    return scene.usage(0, 0) + scene.need() <= queues[kInner].fair &&
           scene.in_turn(set, [&](const Runner& gang, unsigned gone) {
             if (gang.queue == 0) return false;
             const std::size_t a = side(0, gang.queue), b = side(gang.queue, 0);
             const PlainQueue &ours = queues[a], &theirs = queues[b];
             const std::int64_t we = held(scene, a, set) + scene.need(),
                                they = held(scene, b, gone);
             if (we > ours.fair && theirs.fair > 0 &&
                 we * theirs.fair >= held(scene, b, set) * ours.fair)
               return false;
             return they > std::max(theirs.deserved, theirs.fair) ||
                    (held(scene, a, gone) + scene.need() <= ours.deserved &&
                     they > theirs.deserved);
           });
  }

  std::vector<PlainQueue> queues;
  ClusterBuilder builder;
};

/// Compares the engine with the oracle, and returns the number of victims.
int check_kai_scene(unsigned seed) {
  SCOPED_TRACE(seed);
  Dice dice{std::mt19937(seed)};
  const Scene scene(dice, PlainTree::kLeaves);
  const PlainTree tree(dice, scene);
  const core::Inventory inventory = tree.builder.build();
  const core::Ledger ledger({}, {}, inventory.kai_queues);
  std::map<core::QuotaNode, core::KaiAmounts> asked;
  for (std::size_t i = PlainTree::kInner; i < tree.queues.size(); ++i)
    asked[*ledger.queue(PlainTree::name(i))] = {0, 0, tree.queues[i].request};
  const core::KaiShares shares(ledger, inventory.kai_queues, {0, 0, kRacks * kRackHosts * 4},
                               asked);
  for (std::size_t i = 0; i < tree.queues.size(); ++i)
    EXPECT_EQ(shares.fair(*ledger.queue(PlainTree::name(i)))[2], tree.queues[i].fair) << i;
  const auto serves = [&](unsigned set) { return set == 0 || tree.may_reclaim(scene, set); };
  return scene.expect_best(scene.victims(tree.builder, true), serves);
}

TEST(VictimsOracle, AReclaimDoesNotRelyOnAVictimThatItSpares) { check_kai_scene(6846); }

TEST(VictimsOracle, KaiSharesAndReclaimFollowTheirDefinition) {
  const unsigned seeds = std::getenv("TESSERA_SOAK") != nullptr ? 100'000 : soaked(10'000U, 2000U);
  unsigned reclaims = 0;
  for (unsigned seed = 0; seed < seeds && !HasFailure(); ++seed) {
    reclaims += check_kai_scene(seed) > 0 ? 1U : 0U;
  }
  EXPECT_GT(reclaims, seeds / 50);
}

}  // namespace
}  // namespace tessera::test
