// SPDX-License-Identifier: Apache-2.0
// An update of a node or a pod costs what it changes, and still wakes each gang that it helps.
#include <gtest/gtest.h>

#include "tests/actors/planner/running.h"
#include "tests/support/random_cluster.h"
#include "tests/support/soak.h"

namespace tessera::core {
namespace {

using Whom = PreemptionPolicy::Whom;

/// Rack r1 has four hosts. A gang of high priority holds two, a gang of low priority holds one, and
/// a foreign pod has the GPUs of the last. The waiting gang needs two.
class BesideAWaitingGang : public testing::Test {
 protected:
  BesideAWaitingGang() : running_(inventory()) {
    Workload waits = gang("waits", 2, 4);
    waits.gang.pod_sets[0] = test::required(waits.gang.pod_sets[0], test::kRack);
    waits.gang.pod_sets[0].request.set(topology::cpu_resource(), 1000);
    waits.priority = 1;
    running_.submit(waits);
    solves_ = running_.engine().counters().solves;
  }

  Inventory inventory() {
    builder_.hosts("b/r1/a:4 b/r1/b:4 b/r1/c:4 b/r1/d:4 b/r2/e:4").flavor("f");
    builder_.queue("q", {"f"}, 100).preemption.within_queue = Whom::kLowerPriority;
    builder_.admitted("high", test::pods("main", 2, 4), "a:1 b:1", "f").priority = 2;
    builder_.admitted("low", test::pods("main", 1, 4), "c:1", "f");
    builder_.bound_pod("foreign", "d", 4);
    return builder_.build();
  }

  static PodRecord small_pod(const char* node) {
    PodRecord pod = ClusterBuilder().bound_pod("small", node, 0);
    pod.request = {{topology::cpu_resource(), 10}};
    return pod;
  }
  std::uint64_t new_solves() { return running_.engine().counters().solves - solves_; }
  std::size_t victims() { return running_.engine().cycle().look().preemptions.evicting.size(); }

  ClusterBuilder builder_;
  Running running_;
  std::uint64_t solves_ = 0;
};

TEST_F(BesideAWaitingGang, ASmallPodWakesNobody) {
  for (const char* node : {"a", "c", "d", "e"}) {
    running_.update(small_pod(node));
    running_.delete_pod("small");
  }
  EXPECT_EQ(new_solves(), 0U);
}

TEST_F(BesideAWaitingGang, AnUnusedLabelWakesNobody) {
  builder_.node("c").labels.set(Symbol("checked"), Symbol("yes"));
  running_.update(builder_.node("c"));
  EXPECT_EQ(new_solves(), 0U);
}

TEST_F(BesideAWaitingGang, ANodeThatReturnsToASmallRackWakesNobody) {
  for (const bool is_cordoned : {true, false}) {
    builder_.node("e").unschedulable = is_cordoned;
    running_.update(builder_.node("e"));
  }
  EXPECT_EQ(new_solves(), 0U);
}

TEST_F(BesideAWaitingGang, APodThatFreesEnoughLetsItPreempt) {
  ASSERT_EQ(victims(), 0U);
  running_.delete_pod("foreign");
  EXPECT_EQ(victims(), 1U);
}

TEST_F(BesideAWaitingGang, ItComesBeforeAGangThatArrivesWithTheRoom) {
  const auto late = std::make_shared<const Workload>(gang("late", 2, 4));
  running_.engine().submit({PodDelete{"ns", "foreign"}, Submit{late}});
  for (const auto& record : running_.engine().settle()) EXPECT_TRUE(record->admitted.empty());
  EXPECT_EQ(victims(), 1U);
}

TEST_F(BesideAWaitingGang, FreeQuotaWakesOnlyAGangThatLackedIt) {
  PodRecord orphan = small_pod("e");
  PodCharge charge{"q", {}, {{topology::gpu_resource(), 80}}};
  charge.flavors.set(topology::gpu_resource(), Symbol("f"));
  orphan.charge = std::make_shared<PodCharge>(std::move(charge));
  running_.update(orphan);
  Workload large = gang("large", 3, 4);
  large.gang.pod_sets[0] = test::required(large.gang.pod_sets[0], test::kRack);
  large.priority = 1;
  running_.submit(large);
  running_.engine().submit({PodDelete{"ns", "small"}});
  std::vector<std::string> refused_for_room;
  for (const auto& record : running_.engine().settle()) {
    for (const RefusedWorkload& each : record->refused) {
      if (each.attempt.refusal() != nullptr) refused_for_room.push_back(each.workload->name);
    }
  }
  EXPECT_EQ(refused_for_room, std::vector<std::string>{"large"});
}

TEST(BesideAReservation, ASmallPodWakesAPreemptorOnlyAfterAnAdmission) {
  ClusterBuilder builder;
  builder.hosts("b/r1/a:4 b/r1/b:4 b/r2/c:4").flavor("f");
  builder.queue("q", {"f"}, 100).preemption.within_queue = Whom::kLowerPriority;
  builder.admitted("low", test::pods("main", 2, 4), "a:1 b:1", "f").status.admitted_at = 0;
  EngineOptions options{.profile = config::goodput_profile()};
  options.profile.limit_weight = options.profile.work_weight = options.profile.no_limit_delay = 0;
  Running running(builder.build(), options);
  const std::int64_t now = 3600 * config::kNanosPerSecond;
  running.tell(Advance{now});
  for (const std::int64_t gpus : {4, 3}) {  // The first gang becomes the holder.
    Workload patient = gang("patient" + std::to_string(gpus), 2, gpus);
    patient.gang.pod_sets[0] = test::required(patient.gang.pod_sets[0], test::kRack);
    patient.priority = gpus;
    patient.created = now;
    running.submit(patient);
  }
  const auto solves_for_a_pod = [&] {
    const std::uint64_t before = running.engine().counters().solves;
    running.update(ClusterBuilder().bound_pod("small", "a", 0));
    running.delete_pod("small");
    return running.engine().counters().solves - before;
  };
  EXPECT_EQ(solves_for_a_pod(), 1U);  // The reservation is new.
  EXPECT_EQ(solves_for_a_pod(), 0U);
  running.submit(gang("other", 1, 4));
  EXPECT_EQ(solves_for_a_pod(), 1U);
  EXPECT_EQ(solves_for_a_pod(), 0U);
}

TEST(ExclusiveDomains, LabelsAndPodsAreFollowedInPlace) {
  ClusterBuilder builder = base(100);
  Running running(builder.build());
  PodRecord pod = ClusterBuilder().bound_pod("owner", "h1", 1);
  pod.exclusive_label = Symbol(test::kRack);
  running.update(pod);
  const ClusterUsage& usage = running.engine().planner().worlds().current();
  builder.node("h2").labels.set(Symbol("checked"), Symbol("yes"));
  running.update(builder.node("h2"));
  ASSERT_EQ(running.engine().counters().rebuilds, 0U);
  ASSERT_EQ(usage.claims().all().size(), 1U);
  EXPECT_EQ((*usage.claims().all().begin())->hosts.size(), 3U);
  running.delete_pod("owner");
  ASSERT_EQ(running.engine().counters().rebuilds, 0U);
  EXPECT_TRUE(usage.claims().all().empty());
}

/// An engine whose victims end at once.
class Preempting {
 public:
  Preempting(std::shared_ptr<const Inventory> inventory, const EngineOptions& options)
      : inventory_(std::move(inventory)),
        engine_(std::make_shared<const Definitions>(inventory_), options, {}) {}

  /// Returns how many gangs were admitted or chosen as victims.
  std::size_t run(std::vector<Input> inputs) {
    std::size_t moves = 0;
    while (!inputs.empty()) {
      engine_.submit(std::exchange(inputs, {}));
      for (const auto& record : engine_.settle()) moves += record->admitted.size();
      for (const auto& [victim, by] : engine_.cycle().look().preemptions.evicting)
        inputs.emplace_back(PodsGone{victim});
      moves += inputs.size();
    }
    return moves;
  }
  /// New definitions have every waiting gang evaluated.
  std::size_t try_all() { return run({Redefine{inventory_}}); }
  const LocalEngine& engine() const { return engine_; }

 private:
  std::shared_ptr<const Inventory> inventory_;
  LocalEngine engine_;
};

TEST(Wakeups, NoPreemptorIsLeftAsleep) {
  std::size_t checked = 0;
  for (std::uint64_t seed = 1; seed <= test::soaked<std::uint64_t>(1000, 100); ++seed) {
    test::Dice dice(seed);
    test::RandomCluster cluster(dice, seed % 3 == 0 ? test::Kinds::kTrees : test::Kinds::kAll);
    Inventory inventory = cluster.build();
    for (ClusterQueueRecord& queue : inventory.cluster_queues) {
      queue.preemption.within_queue = dice.percent(80) ? Whom::kLowerPriority : Whom::kNever;
      queue.preemption.within_cohort = dice.percent(40) ? Whom::kAny : Whom::kNever;
    }
    Preempting engine(
        std::make_shared<const Inventory>(std::move(inventory)),
        {.profile = seed % 4 == 0 ? config::backfill_profile() : config::default_profile(),
         .live = true,
         .solver_threads = 1});
    for (std::size_t step = 0; step < 24; ++step) {
      engine.run({Submit{cluster.workload(step)}});
      if (engine.try_all() > 0 || engine.run({cluster.churn()}) > 0) continue;
      ASSERT_EQ(engine.try_all(), 0U) << "seed " << seed << ", step " << step;
      ++checked;
    }
  }
  EXPECT_GT(checked, 1000U);
}

}  // namespace
}  // namespace tessera::core
