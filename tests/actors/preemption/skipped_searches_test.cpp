// SPDX-License-Identifier: Apache-2.0
// An engine that leaves out hopeless and repeated searches decides like one that runs them all.
#include <gtest/gtest.h>

#include "actors/engine/local_engine.h"
#include "tests/support/random_cluster.h"
#include "tests/support/soak.h"

namespace tessera::core {
namespace {

/// Six queues share 24 hosts in nested cohorts, with limits and all policies.
class SharedCohort {
 public:
  explicit SharedCohort(test::Dice& dice) : dice_(dice) {
    const bool has_two_flavors = dice.percent(25);
    for (std::int64_t h = 0; h < kHosts; ++h) {
      const std::string name = "h" + std::to_string(h);
      builder_.hosts("b" + std::to_string(h / 12) + "/r" + std::to_string(h / 4) + "/" + name +
                     ":4");
      builder_.node(name).labels.set(Symbol("kind"), Symbol(has_two_flavors && h < 8 ? "y" : "x"));
    }
    std::vector<std::string> flavors = {"x", "y"};
    flavors.resize(has_two_flavors ? 2 : 1);
    for (const std::string& each : flavors)
      builder_.flavor(each).flavor_record(each).node_labels = {{Symbol("kind"), Symbol(each)}};
    builder_.cohort("left", "all").cohort("right", "all");
    const bool is_uniform = dice.percent(40);
    for (std::int64_t q = 0; q < kQueues; ++q) add_queue(q, flavors, is_uniform);
    for (solver::Gang& each : shapes_) each = shape();
  }

  Inventory build() const { return builder_.build(); }

  std::shared_ptr<const Workload> workload(std::int64_t now) {
    const solver::Gang& gang = shapes_.at(static_cast<std::size_t>(dice_.below(kShapes)));
    // The first queues ask most, and so borrow.
    const std::int64_t queue = std::min(dice_.below(kQueues), dice_.below(2 * kQueues));
    auto made = std::make_shared<Workload>(test::ClusterBuilder().workload(
        "w" + std::to_string(made_++), gang.pod_sets, "q" + std::to_string(queue)));
    made->gang = gang;
    made->created = now;
    made->priority = dice_.percent(60) ? 1 : dice_.below(3);
    made->limit = dice_.percent(50) ? 0 : dice_.between(1, 20) * 600 * config::kNanosPerSecond;
    return made;
  }

  /// A small or a large pod of another scheduler comes or goes, or a node's cordon does.
  Input update() {
    const std::string node = "h" + std::to_string(dice_.below(kHosts)),
                      pod = "p" + std::to_string(dice_.below(3));
    if (dice_.percent(40)) return PodDelete{"ns", pod};
    if (dice_.percent(80))
      return PodUpdate{test::ClusterBuilder().bound_pod(pod, node, dice_.percent(70) ? 0 : 2)};
    builder_.node(node).unschedulable = !builder_.node(node).unschedulable;
    return NodeUpdate{builder_.node(node)};
  }

 private:
  using Whom = PreemptionPolicy::Whom;
  static constexpr std::int64_t kHosts = 24, kQueues = 6, kShapes = 4;

  void add_queue(std::int64_t q, const std::vector<std::string>& flavors, bool is_uniform) {
    const char* cohort = std::array{"all", "left", "right"}.at(
        is_uniform ? 0 : static_cast<std::size_t>(dice_.below(3)));
    ClusterQueueRecord& queue = builder_.queue("q" + std::to_string(q), flavors, 0, cohort);
    queue.preemption = {Whom::kLowerPriority, Whom::kAny};
    for (FlavorQuotas& flavor : queue.groups[0].flavors) {
      ResourceQuota& gpus = flavor.resources.back();
      gpus.nominal = dice_.between(8, 24) / std::ssize(flavors);
      if (!is_uniform && dice_.percent(40)) gpus.lending_limit = dice_.between(0, gpus.nominal);
      if (!is_uniform && dice_.percent(30)) gpus.borrowing_limit = dice_.between(0, 24);
    }
    if (is_uniform) return;
    if (dice_.percent(40)) queue.preemption.within_queue = static_cast<Whom>(dice_.below(3));
    if (dice_.percent(40)) queue.preemption.within_cohort = static_cast<Whom>(dice_.below(4));
    queue.preemption.while_borrowing =
        queue.preemption.within_cohort != Whom::kNever && dice_.percent(15);
  }

  solver::Gang shape() {
    if (dice_.percent(12)) return test::random_tree(dice_);
    solver::Gang gang{{test::pods("main", dice_.between(1, 4), dice_.percent(70) ? 4 : 2)}};
    solver::PodSet& main = gang.pod_sets[0];
    if (dice_.percent(25)) {
      main.topology.layers = {{Symbol(test::kRack), main.count}};
      main.count *= 2;
    } else {
      main.topology.required = Symbol(test::kRack);
      if (dice_.percent(15)) main.min_count = 1;
    }
    if (dice_.percent(20)) gang.pod_sets.push_back(test::pods("more", dice_.between(1, 2), 2));
    return gang;
  }

  test::Dice& dice_;
  test::ClusterBuilder builder_;
  std::array<solver::Gang, kShapes> shapes_;
  std::int64_t made_ = 0;
};

/// An engine, and the text of what it decides.
class Decider {
 public:
  Decider(const SharedCohort& cohort, EngineOptions options, bool skips_searches)
      : engine_(std::make_shared<const Definitions>(std::make_shared<Inventory>(cohort.build())),
                with(std::move(options), skips_searches), {.batch = 8}) {}

  std::string decide(std::vector<Input> inputs) {
    engine_.submit(std::move(inputs));
    std::string text;
    for (const auto& record : engine_.settle()) {
      for (const Admitted& each : record->admitted)
        text += each.workload->name + " starts on" + hosts_of(*each.admission) + "\n";
      for (const RefusedWorkload& each : record->refused) {
        if (!each.preemption) continue;
        text += each.workload->name + " gets" + hosts_of(each.preemption->promise->admission);
        for (const Victim& victim : each.preemption->victims)
          text += ", evicts " + victim.held.workload->name + " (" +
                  std::string(preemption_name(victim.reason)) + ")";
        text += "\n";
      }
    }
    return text;
  }

  std::vector<GangId> running() { return gangs_of(engine_.planner().worlds().live()); }
  std::vector<GangId> victims() { return gangs_of(engine_.cycle().look().preemptions.evicting); }
  std::uint64_t solves() const { return engine_.counters().solves; }

 private:
  static EngineOptions with(EngineOptions options, bool skips_searches) {
    options.skips_searches = skips_searches;
    return options;
  }
  static std::string hosts_of(const Admission& admission) {
    std::string text;
    for (const PodSetAssignment& each : admission.pod_sets) {
      for (const DomainList::Domain domain : each.domains) text += " " + domain.values.back().str();
    }
    return text;
  }

  LocalEngine engine_;
};

EngineOptions options_of_seed(std::uint64_t seed) {
  const std::array profiles = {config::goodput_profile(), config::default_profile(),
                               config::goodput_profile(), config::backfill_profile(),
                               config::kueue_0_19_profile()};
  EngineOptions options{
      .profile = profiles.at(seed % profiles.size()), .live = true, .solver_threads = 1};
  if (seed % 3 == 0) options.fair_sharing = {config::FairStrategy{}};
  if (seed % 6 == 0) options.fair_sharing.push_back(config::FairStrategy::kInitialShare);
  if (seed % 11 == 0) options.profile.victims = config::Victims::kFewest;
  return options;
}

/// The order of victims changes with the time, so a needless search at a later time can find other
/// victims. Here each new time begins with the end of a gang, which wakes all preemptors anyway.
std::vector<Input> next_instant(test::Dice& dice, SharedCohort& cohort, Decider& engine,
                                std::int64_t& now) {
  std::vector<Input> inputs;
  if (const std::vector<GangId> running = engine.running();
      running.size() > 6 && dice.percent(35)) {
    now += dice.between(1, 900) * config::kNanosPerSecond;
    inputs.emplace_back(Advance{now});
    inputs.emplace_back(Finish{running[static_cast<std::size_t>(dice.below(std::ssize(running)))]});
    return inputs;
  }
  if (dice.percent(40)) return {cohort.update()};
  for (const GangId victim : engine.victims()) {
    if (dice.percent(70)) inputs.emplace_back(PodsGone{victim});
  }
  for (std::int64_t i = dice.below(5); i > 0; --i)
    inputs.emplace_back(Submit{cohort.workload(now)});
  return inputs;
}

TEST(SkippedSearches, ChangeNoDecision) {
  std::uint64_t reclaims = 0, solves = 0, plain_solves = 0;
  for (std::uint64_t seed = 1; seed <= test::soaked<std::uint64_t>(300, 40); ++seed) {
    test::Dice dice(seed);
    SharedCohort cohort(dice);
    Decider plain(cohort, options_of_seed(seed), false), quick(cohort, options_of_seed(seed), true);
    std::int64_t now = config::kNanosPerSecond;
    std::vector<Input> inputs{Advance{now}};
    for (int step = 0; step < 90; ++step) {
      const std::string decided = plain.decide(inputs);
      ASSERT_EQ(quick.decide(inputs), decided) << "seed " << seed << ", step " << step;
      reclaims += decided.find("InCohortReclamation") != std::string::npos ? 1U : 0U;
      inputs = next_instant(dice, cohort, plain, now);
    }
    solves += quick.solves();
    plain_solves += plain.solves();
  }
  EXPECT_GT(reclaims, 40U);
  EXPECT_LT(solves, plain_solves);
}

/// Two gangs have filled four hosts for 55 minutes, when an urgent one asks for all of them.
struct PatientPreemptor : testing::Test {
  static constexpr std::int64_t kMinute = 60 * config::kNanosPerSecond, kArrival = 56 * kMinute;

  static std::shared_ptr<const Definitions> definitions() {
    test::ClusterBuilder builder;
    builder.flavor("f").queue("q", {"f"}, 99).preemption = {PreemptionPolicy::Whom::kLowerPriority};
    for (const std::string host : {"h0", "h1", "h2", "h3"}) builder.hosts("b/r/" + host + ":4");
    return std::make_shared<const Definitions>(std::make_shared<Inventory>(builder.build()));
  }

  PatientPreemptor() {
    at(kMinute, {submit("large", 3, 0, kMinute)});
    large = gangs_of(engine.planner().worlds().live()).at(0);
    at(kMinute, {submit("small", 1, 0, kMinute)});
    at(kArrival, {submit("urgent", 4, 1, kArrival)});
  }

  static Input submit(const std::string& name, int pods, std::int64_t priority, std::int64_t now) {
    auto made = std::make_shared<Workload>(
        test::ClusterBuilder().workload(name, {test::pods("main", pods, 4)}, "q"));
    made->priority = priority;
    made->created = now;
    return Submit{made};
  }

  /// Returns how many gangs are being evicted then.
  std::size_t at(std::int64_t now, std::vector<Input> inputs = {}) {
    inputs.emplace(inputs.begin(), Advance{now});
    engine.submit(std::move(inputs));
    engine.settle();
    return engine.cycle().look().preemptions.evicting.size();
  }

  LocalEngine engine{definitions(), {.profile = config::goodput_profile(), .live = true}, {}};
  GangId large{};
};

TEST_F(PatientPreemptor, EvictsWhenItsWaitHasCostAsMuchAsTheVictims) {
  EXPECT_EQ(at(kArrival + 59 * kMinute), 0U);
  EXPECT_EQ(at(kArrival + 60 * kMinute), 2U);
}

TEST(PatientOwner, TakesFreedRoomFromABorrowerThatIsAheadOfIt) {
  constexpr std::int64_t kMinute = 60 * config::kNanosPerSecond;
  test::ClusterBuilder builder;
  builder.flavor("f").hosts("b/r/h0:4").hosts("b/r/h1:4");
  builder.queue("borrower", {"f"}, 0, "all");
  builder.queue("owner", {"f"}, 8, "all").preemption.within_cohort = PreemptionPolicy::Whom::kAny;
  LocalEngine engine{
      std::make_shared<const Definitions>(std::make_shared<Inventory>(builder.build())),
      {.profile = config::goodput_profile(), .live = true},
      {}};
  const auto at = [&](std::int64_t now, Input input) {
    engine.submit({Advance{now}, std::move(input)});
    engine.settle();
  };
  std::int64_t now = 0;
  for (const std::string name : {"ends", "stays", "ahead", "patient"}) {
    const auto made = std::make_shared<Workload>(builder.workload(
        name, {test::pods("main", 1, 4)}, name == "patient" ? "owner" : "borrower"));
    made->created = now += 20 * kMinute;
    at(now, Submit{made});
  }
  const auto& live = engine.planner().worlds().live();
  at(now + kMinute, Finish{gangs_of(live).at(0)});
  std::string running;
  for (const GangId gang : gangs_of(live)) running += live.at(gang).workload->name + " ";
  EXPECT_EQ(running, "stays patient ");
  EXPECT_TRUE(engine.cycle().look().preemptions.evicting.empty());
}

TEST_F(PatientPreemptor, WaitsLessOnceMostOfItsRoomIsFree) {
  EXPECT_EQ(at(kArrival + 10 * kMinute, {Finish{large}}), 0U);
  EXPECT_EQ(at(kArrival + 14 * kMinute), 0U);
  EXPECT_EQ(at(kArrival + 15 * kMinute), 1U);
}

}  // namespace
}  // namespace tessera::core
