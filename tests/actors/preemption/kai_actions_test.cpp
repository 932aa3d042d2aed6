// SPDX-License-Identifier: Apache-2.0
// KAI's actions one by one, with what protects a victim (docs/guide/preemption.md).
#include <gtest/gtest.h>

#include "tests/support/cluster_builder.h"

namespace tessera::test {
namespace {

/// Two racks of two hosts. Gangs a and b have one host in each since time 0, and "new" needs a
/// rack.
struct KaiActions : testing::Test {
  KaiActions() {
    builder.hosts("b/r1/h1:4 b/r1/h2:4 b/r2/h3:4 b/r2/h4:4").flavor("f");
    builder.kai_queue("k", 99);
    for (const auto& [name, host] : {std::pair("a", "h1:1"), std::pair("b", "h3:1")}) {
      core::Workload& held = builder.admitted(name, pods("main", 1, 4), host, "f", "k");
      held.queue_is_kai = true;
      held.status.admitted_at = name[0] == 'a' ? 0 : -9'000'000'000;
    }
    builder.kai_workload("new", {required(pods("main", 2, 4), kRack)}, "k").priority = 10;
    inventory = builder.build();
  }

  std::string evictions(config::KaiAction action, std::int64_t now = 90) const {
    core::EngineOptions options;
    options.profile.kai_actions = action;
    options.now = now;
    core::OfflineScheduler engine(inventory, options);
    engine.run(waiting(inventory));
    std::string told;
    for (const core::Eviction& each : engine.evicted().all)
      told += engine.workload(each.victim).name + " " + std::string(preemption_name(each.reason));
    return told;
  }
  core::Workload& workload(const std::string& name) {
    return inventory.workloads[find(inventory, name)];
  }

  ClusterBuilder builder;
  core::Inventory inventory;
};

TEST_F(KaiActions, OnlyAListedActionEvicts) {
  EXPECT_EQ(evictions(config::kAllocate), "");
  EXPECT_EQ(evictions(config::kReclaim), "");
  EXPECT_EQ(evictions(config::kPreempt), "a Preempt");
  EXPECT_EQ(evictions(config::kConsolidate), "a Consolidate");
}

TEST_F(KaiActions, AVictimIsPreemptibleAndHasHadItsMinimumRunTime) {
  inventory.kai_queues[0].preempt_min_runtime = 101;
  EXPECT_EQ(evictions(config::kPreempt), "b Preempt");
  EXPECT_EQ(evictions(config::kPreempt, 101), "a Preempt");
  workload("b").preemptible = false;
  EXPECT_EQ(evictions(config::kPreempt), "");
}

TEST_F(KaiActions, AGangThatIsNotSafeToDisruptIsNotMovedButPreempted) {
  workload("a").is_unmovable = workload("b").is_unmovable = true;
  EXPECT_EQ(evictions(config::kConsolidate), "");
  EXPECT_EQ(evictions(config::kPreempt), "a Preempt");
}

TEST_F(KaiActions, APreemptorWaitsForItsDelay) {
  workload("new").created = 50;
  workload("new").preemption_delay = 51;
  EXPECT_EQ(evictions(config::kPreempt), "");
  EXPECT_EQ(evictions(config::kPreempt, 101), "a Preempt");
}

TEST_F(KaiActions, ConsolidationMovesNobodyWhoCannotStartAgain) {
  inventory.kai_queues[0].gpu.limit = 12;
  EXPECT_EQ(evictions(config::kConsolidate), "");
  EXPECT_EQ(evictions(config::kPreempt), "a Preempt");
}

}  // namespace
}  // namespace tessera::test
