// SPDX-License-Identifier: Apache-2.0
// Threads change no record: the records are the same for any number of threads in the solver and
// among the actors, and for the engine in the calling thread.
#include <gtest/gtest.h>

#include <cstdio>
#include <map>
#include <mutex>
#include <set>
#include <string_view>
#include <thread>

#include "actors/runtime/actor_engine.h"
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

/// Which threads ran an actor of each kind.
class SeenThreads {
 public:
  void note(const char* actor) {
    const std::lock_guard lock(mutex_);
    const bool alone = std::string_view(actor) == "planner";
    threads_[alone ? actor : "pool"].insert(std::this_thread::get_id());
  }
  std::set<std::thread::id> of(const std::string& actor) {
    const std::lock_guard lock(mutex_);
    return threads_[actor];
  }

 private:
  std::mutex mutex_;
  std::map<std::string, std::set<std::thread::id>> threads_;
};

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
  options.hooks.enter = [&](const char* actor) { seen.note(actor); };
  test::EngineObjects objects;
  options.hooks.observer = &objects;
  ActorEngine system(script.inventory, std::move(options));
  system.submit(submits);
  EXPECT_EQ(test::decision_hash(system.settle()), test::decision_hash(serial.settle()));
  const solver::Workers& workers = objects.planner().worlds().current().live_index().workers();
  EXPECT_EQ(workers.parallel_runs() > 0, GetParam() > 1);
  EXPECT_LE(std::ssize(seen.of("pool")), GetParam());
  const std::set<std::thread::id> own = seen.of("planner");
  ASSERT_EQ(own.size(), 1u);
  EXPECT_EQ(seen.of("pool").count(*own.begin()), 0u) << "the planner shares its thread";
}

INSTANTIATE_TEST_SUITE_P(Counts, AllThreads, testing::ValuesIn(kThreads));

}  // namespace
}  // namespace tessera::actors
