// SPDX-License-Identifier: Apache-2.0
// Whom a reclaim evicts in a running engine, and what it says if it finds nobody.
#include <gmock/gmock.h>

#include "tests/actors/planner/running.h"

namespace tessera::core {
namespace {

/// The racks a, b and c have four hosts each, which are named "a0" and so on. The queues "owner"
/// and "team" share a cohort.
class Reclaim : public testing::Test {
 protected:
  using Whom = PreemptionPolicy::Whom;

  void set_quotas(std::int64_t owner, std::int64_t team) {
    builder_.flavor("f");
    for (const std::string rack : {"a", "b", "c"}) {
      for (int h = 0; h < 4; ++h)
        builder_.hosts("z/" + rack + "/" + rack + std::to_string(h) + ":4");
    }
    builder_.queue("owner", {"f"}, owner, "all").preemption = {Whom::kLowerPriority, Whom::kAny};
    builder_.queue("team", {"f"}, team, "all").preemption = {Whom::kLowerPriority, Whom::kAny};
  }

  /// Each of these hosts gets a gang of its name. Later ones are younger.
  void fill(const std::vector<std::string>& hosts, const char* queue = "team") {
    for (const std::string& host : hosts) runs(host, host + ":1", queue);
  }
  Workload& runs(const std::string& name, const std::string& hosts, const char* queue = "team") {
    Workload& made = builder_.admitted(name, test::pods("main", 1, 4), hosts, "f", queue);
    made.status.admitted_at = ++seconds_ * config::kNanosPerSecond;
    return made;
  }
  void fill_scattered() {
    fill({"a0", "a1", "a2", "a3", "b0", "b1", "c0", "c1", "b2", "c2", "b3", "c3"});
  }

  static Input asks(const std::string& name, solver::PodSet pod_set, const char* queue = "owner",
                    std::int64_t priority = 0) {
    Workload made = ClusterBuilder().workload(name, {std::move(pod_set)}, queue);
    made.priority = priority;
    return Submit{std::make_shared<const Workload>(std::move(made))};
  }
  static solver::PodSet rack() { return test::required(test::pods("main", 4, 4), test::kRack); }

  /// Returns the names of the new victims, and notes the detail of the last refusal.
  std::string evicted_by(std::vector<Input> inputs) {
    if (!running_) {
      running_.emplace(builder_.build(), options_);
      running_->tell(Advance{1000 * config::kNanosPerSecond});
    }
    running_->engine().submit(std::move(inputs));
    std::string names;
    for (const auto& record : running_->engine().settle()) {
      for (const RefusedWorkload& each : record->refused) {
        detail_ = each.detail;
        if (!each.preemption) continue;
        for (const Victim& victim : each.preemption->victims)
          names += (names.empty() ? "" : " ") + victim.held.workload->name;
      }
    }
    return names;
  }
  std::string end_evictions() {
    std::vector<Input> inputs;
    for (const auto& [victim, by] : running_->engine().cycle().look().preemptions.evicting)
      inputs.emplace_back(PodsGone{victim});
    return evicted_by(std::move(inputs));
  }
  /// Returns an admission without pods if the gang does not run.
  Admitted held_by(const std::string& name) {
    for (const auto& [gang, held] : running_->live()) {
      if (held.workload->name == name) return held;
    }
    return {kNoGang, nullptr, std::make_shared<Admission>(), {}};
  }
  std::int64_t pods_of(const std::string& name) { return held_by(name).admission->pods(); }

  ClusterBuilder builder_;
  EngineOptions options_;
  std::optional<Running> running_;
  std::int64_t seconds_ = 0;
  std::string detail_;
};

TEST_F(Reclaim, TakesTheRackWithTheLeastWorkAtRisk) {
  set_quotas(16, 32);
  fill_scattered();
  EXPECT_EQ(evicted_by({asks("train", rack())}), "c0 c1 c2 c3");
}

TEST_F(Reclaim, KueuesOrderDoesNotSearchByRacks) {
  options_.profile.victims = config::Victims::kKueue;
  set_quotas(16, 32);
  fill_scattered();
  EXPECT_EQ(evicted_by({asks("train", rack())}), "");
  EXPECT_EQ(detail_, "");
}

TEST_F(Reclaim, ALowerPriorityGoesBeforeLessWork) {
  set_quotas(16, 32);
  fill({"a0", "a1", "a2", "a3", "b0", "b1", "c0", "b2", "c2", "b3", "c3"});
  runs("high", "c1:1").priority = 1;
  EXPECT_EQ(evicted_by({asks("train", rack())}), "b0 b1 b2 b3");
}

TEST_F(Reclaim, AGangAsLargeAsThePreemptorMayBeAVictimOfTheSearchByRacks) {
  set_quotas(16, 32);
  runs("wide", "a0:1 b0:1 c0:1 c1:1");
  fill({"a1", "b1", "a2", "b2", "c2", "a3", "b3", "c3"});
  EXPECT_EQ(evicted_by({asks("train", rack())}), "c2 c3 wide");
}

TEST_F(Reclaim, ALargerGangIsNoVictimOfTheSearchByRacks) {
  set_quotas(16, 32);
  runs("wide", "a0:1 b0:1 b1:1 c0:1 c1:1");
  fill({"a1", "a2", "b2", "c2", "a3", "b3", "c3"});
  EXPECT_EQ(evicted_by({asks("train", rack())}), "");
  EXPECT_EQ(detail_, "the borrowers that it may evict would not free enough whole racks");
}

TEST_F(Reclaim, SaysWhyIfGangsWithinTheirQuotaAreInEveryRack) {
  set_quotas(28, 20);
  fill({"a0", "b0", "c0"}, "owner");
  fill({"a1", "b1", "c1", "a2", "b2", "c2", "a3", "b3", "c3"});
  EXPECT_EQ(evicted_by({asks("train", rack())}), "");
  EXPECT_THAT(detail_, testing::EndsWith("would not free enough whole racks"));
  EXPECT_EQ(evicted_by({asks("beyond-quota", test::pods("main", 5, 4))}), "");
  EXPECT_EQ(detail_, "");
}

TEST_F(Reclaim, AvoidsTheRackThatADisruptionBudgetKeeps) {
  set_quotas(16, 32);
  fill({"a0", "a1", "a2", "a3", "b0", "b1", "c0", "b2", "c2", "b3", "c3"});
  runs("guarded", "c1:1").status.budgets = {{"ns/budget", 0, 1}};
  EXPECT_EQ(evicted_by({asks("train", rack())}), "b0 b1 b2 b3");
}

TEST_F(Reclaim, APromiseDoesNotMakeItsQueueBorrow) {
  set_quotas(32, 16);
  runs("low", "a0:1").priority = -1;
  runs("first", "a1:1 a2:1").priority = 1;
  fill({"b0", "b1", "b2", "b3", "c0", "c1"}, "owner");
  ASSERT_EQ(evicted_by({asks("urgent", test::pods("main", 4, 4), "team", 1)}), "low");
  EXPECT_EQ(evicted_by({asks("small", test::pods("main", 1, 4))}), "");
  EXPECT_EQ(end_evictions(), "");
  EXPECT_EQ(pods_of("small"), 1);
  EXPECT_EQ(pods_of("first"), 2);
}

TEST_F(Reclaim, IsRepeatedWhenThePodThatTookThePromisedRoomEnds) {
  set_quotas(48, 0);
  fill({"a0"});
  fill({"b0", "b1", "b2", "b3", "c0", "c1", "c2", "c3"}, "owner");
  ASSERT_EQ(evicted_by({asks("train", rack())}), "a0");
  PodRecord other;
  other.name = "other";
  other.node = topology::AskedText("a1");
  other.request = rack().request;
  EXPECT_EQ(evicted_by({PodUpdate{other}}), "");
  EXPECT_EQ(end_evictions(), "");
  ASSERT_EQ(pods_of("a0"), 1);
  EXPECT_EQ(evicted_by({PodDelete{"", "other"}}), "a0");
}

/// The service of the team asks for a fifth pod, and gets the first host that becomes free.
struct ReclaimOfGrowth : Reclaim {
  std::string evicted_for(std::int64_t pods, std::int64_t quota_of_team) {
    set_quotas(48 - quota_of_team, quota_of_team);
    Workload& service = runs("service", "a0:1 a1:1 a2:1 a3:1");
    service.elastic = true;
    service.priority = 1;
    service.gang.pod_sets[0].count = 5;
    service.status.budgets = {{"ns/budget", quota_of_team < 16 ? 4 : 0, 4}};
    fill({"b0", "b1", "b2", "b3", "c0", "c1", "c2", "c3"}, "owner");
    Input waits = asks("small", test::pods("main", pods, 4));
    evicted_by({});
    return evicted_by({Finish{held_by("b0").gang}, std::move(waits)});
  }
};

TEST_F(ReclaimOfGrowth, TheGangKeepsItsOtherPods) {
  EXPECT_EQ(evicted_for(1, 16), "");
  EXPECT_EQ(pods_of("small"), 1);
  EXPECT_EQ(pods_of("service"), 4);
}

TEST_F(ReclaimOfGrowth, TheGangIsEvictedIfItsQueueStillBorrows) {
  EXPECT_EQ(evicted_for(2, 12), "service");
}

}  // namespace
}  // namespace tessera::core
