// SPDX-License-Identifier: Apache-2.0
// Threads change no record: the records are the same for any number of threads in the solver and
// among the actors, and for the engine in the calling thread.
#include <gmock/gmock.h>

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <cstdio>
#include <latch>
#include <mutex>
#include <set>
#include <string_view>
#include <thread>

#include "actors/runtime/actor_engine.h"
#include "actors/runtime/actor_pool.h"
#include "tests/support/cluster_builder.h"
#include "tests/support/engine_objects.h"
#include "tests/support/engine_script.h"
#include "tests/support/engine_text.h"

namespace tessera::actors {
namespace {

using test::EngineScript;

constexpr std::uint64_t kWorlds = 50;
constexpr int kThreads[] = {1, 2, 4};

ActorEngineOptions with_threads(config::Rounds rounds, int solver, int actors) {
  ActorEngineOptions options;
  options.engine.profile.rounds = rounds;
  options.engine.live = true;
  options.engine.solver_threads = solver;
  options.engine.parallel_leaves = 1;
  options.actor_threads = actors;
  options.actors_per_thread = 1;
  return options;
}

/// Names of the levels of the cluster's topology, the host's last.
constexpr const char* kShardLevels[] = {test::kBlock, test::kRack, test::kHost};

class SameDecisions : public testing::TestWithParam<config::Rounds> {};

TEST_P(SameDecisions, ForAnyNumberOfThreads) {
  std::size_t admitted = 0, refused = 0, runs = 0;
  for (std::uint64_t seed = 0; seed < kWorlds; ++seed) {
    const test::EngineText text = test::random_engine_text(seed);
    const EngineScript script = test::engine_script(text.hosts, text.queues, text.instants);
    const auto local = test::local_records(script, with_threads(GetParam(), 1, 1).engine, {});
    for (const auto& record : local) {
      admitted += record->admitted.size();
      refused += record->refused.size();
    }
    const std::string expected = test::decision_hash(local);
    for (const int solver : kThreads) {
      for (const int actors : kThreads) {
        ActorEngine system(script.inventory, with_threads(GetParam(), solver, actors));
        const auto records = test::records_of(system, script);
        ASSERT_EQ(test::decision_hash(records), expected)
            << solver << " solver threads, " << actors << " actor threads, seed " << seed << ":\n"
            << text.hosts << '\n'
            << text.queues << '\n'
            << text.instants;
        ++runs;
      }
    }
  }
  std::printf("%zu runs, %zu admissions and %zu refusals each\n", runs, admitted, refused);
  EXPECT_GT(admitted, kWorlds * 5);
  EXPECT_GT(refused, kWorlds * 3);
}

TEST_P(SameDecisions, ForAnyShardLevel) {
  for (std::uint64_t seed = 0; seed < kWorlds; ++seed) {
    const test::EngineText text = test::random_engine_text(seed);
    const EngineScript script = test::engine_script(text.hosts, text.queues, text.instants);
    const ActorEngineOptions chosen = with_threads(GetParam(), 1, 1);
    const std::string expected =
        test::decision_hash(test::local_records(script, chosen.engine, {}));
    std::set<std::size_t> shards;
    for (const char* level : kShardLevels) {
      ActorEngineOptions options = with_threads(GetParam(), 1, 2);
      options.engine.shard_level = level;
      test::EngineObjects objects;
      options.hooks.observer = &objects;
      ActorEngine system(script.inventory, std::move(options));
      const auto records = test::records_of(system, script);
      ASSERT_EQ(test::decision_hash(records), expected) << level << ", seed " << seed;
      shards.insert(objects.shards().size());
    }
    EXPECT_EQ(shards.size(), std::size(kShardLevels)) << "seed " << seed;
  }
}

INSTANTIATE_TEST_SUITE_P(Rounds, SameDecisions,
                         testing::Values(config::Rounds::kSequential, config::Rounds::kKueue),
                         [](const auto& each) {
                           return each.param == config::Rounds::kKueue ? "kueue" : "sequential";
                         });

/// The threads that have run an actor.
class SeenThreads {
 public:
  void note() {
    const std::lock_guard lock(mutex_);
    threads_.insert(std::this_thread::get_id());
  }
  /// Call this only while the engine has settled.
  const std::set<std::thread::id>& all() const { return threads_; }

 private:
  std::mutex mutex_;
  std::set<std::thread::id> threads_;
};

/// Returns a script without instants for racks of one host.
EngineScript script_with_racks(int racks) {
  std::string hosts;
  for (int i = 0; i < racks; ++i)
    hosts += " b/r" + std::to_string(i) + "/h" + std::to_string(i) + ":4";
  return test::engine_script(hosts, "q:80000", "");
}

core::Input gang_of(std::int64_t hosts) {
  return core::Submit{std::make_shared<const core::Workload>(
      test::ClusterBuilder().workload("g", {test::pods("main", hosts, 4)}))};
}

TEST(ActorPool, RunsASmallCycleInTheCallingThread) {
  SeenThreads seen;
  ActorEngineOptions options;
  options.actor_threads = 2;
  options.hooks.enter = [&](const char*) { seen.note(); };
  ActorEngine engine(script_with_racks(100).inventory, std::move(options));
  engine.settle();  // Each new actor runs once, without a message.
  engine.submit({gang_of(2)});
  EXPECT_THAT(engine.settle().at(0)->admitted, testing::SizeIs(1));
  EXPECT_EQ(seen.all(), std::set{std::this_thread::get_id()});
}

/// The first shard goes on only when another thread has begun a second one.
TEST(ActorPool, WakesAHelperForTheShardsOfALargePlan) {
  std::latch two_shards(2);
  std::atomic<int> shards = 0;
  ActorEngineOptions options;
  options.actor_threads = 1;
  options.engine.shard_level = test::kRack;
  options.hooks.enter = [&](const char* actor) {
    if (std::string_view(actor) == "shard" && ++shards <= 2) two_shards.arrive_and_wait();
  };
  ActorEngine engine(script_with_racks(100).inventory, std::move(options));
  engine.submit({gang_of(100)});
  EXPECT_THAT(engine.settle().at(0)->admitted, testing::SizeIs(1));
  EXPECT_EQ(shards, 200) << "each shard reserves and commits";
}

/// Two actors meet, so one of them is in the helper. That one goes on long after the other has
/// ended.
TEST(ActorPool, ReturnsOnlyWhenItsHelperIsDone) {
  caf::actor_system_config config;
  config.module_factories.emplace_back(
      [](caf::actor_system& system) { return new ActorPool(system, 1, 1); });
  std::latch both_run(2), caller_is_done(1);
  std::atomic<bool> helper_is_done = false;
  caf::actor_system system(config);
  auto& pool = dynamic_cast<ActorPool&>(system.scheduler());
  pool.run();
  // CAF 0.17 dereferences a null pointer if the function of an actor has no argument.
  const auto actor = [&](std::thread::id caller) {
    both_run.arrive_and_wait();
    if (std::this_thread::get_id() == caller) return caller_is_done.count_down();
    caller_is_done.wait();
    for (int turn = 0; turn < 200; ++turn) std::this_thread::yield();
    helper_is_done = true;
  };
  for (int i = 0; i < 2; ++i) system.spawn(actor, std::this_thread::get_id());
  pool.run();
  EXPECT_TRUE(helper_is_done);
}

class AllThreads : public testing::TestWithParam<int> {};

/// The cluster is so large that a count has several parts.
TEST_P(AllThreads, CountInParallelAndChangeNoDecision) {
  constexpr int kHostCount = 20'000, kHostsInRack = 100;
  std::string hosts;
  for (int i = 0; i < kHostCount; ++i) {
    hosts += " b/r" + std::to_string(i / kHostsInRack) + "/h" + std::to_string(i) + ":4";
  }
  const EngineScript script = test::engine_script(hosts, "q:80000", "");
  test::ClusterBuilder builder;
  std::vector<core::Input> submits;
  for (const std::int64_t gpus : {1, 2, 3, 4}) {
    submits.emplace_back(core::Submit{std::make_shared<const core::Workload>(builder.workload(
        "g" + std::to_string(gpus), {test::pods("main", 40, gpus), test::pods("other", 2, 1)}))});
  }
  ActorEngine serial(script.inventory, with_threads(config::Rounds::kSequential, 1, 1));
  serial.submit(submits);
  SeenThreads seen;
  ActorEngineOptions options = with_threads(config::Rounds::kSequential, GetParam(), GetParam());
  options.engine.profile.index_max_keys = 2;
  options.hooks.enter = [&](const char*) { seen.note(); };
  test::EngineObjects objects;
  options.hooks.observer = &objects;
  ActorEngine system(script.inventory, std::move(options));
  system.submit(submits);
  EXPECT_EQ(test::decision_hash(system.settle()), test::decision_hash(serial.settle()));
  const solver::Workers& workers = objects.planner().worlds().current().live_index().workers();
  EXPECT_EQ(workers.parallel_runs() > 0, GetParam() > 1);
  EXPECT_LE(std::ssize(seen.all()), GetParam() + 1);
}

INSTANTIATE_TEST_SUITE_P(Counts, AllThreads, testing::ValuesIn(kThreads));

}  // namespace
}  // namespace tessera::actors
