// SPDX-License-Identifier: Apache-2.0
// Base gangs, workload slices, and what explanations say of preemption in one offline run.
#include <gmock/gmock.h>

#include "tests/support/cluster_builder.h"

namespace tessera::test {
namespace {

struct OfflinePreemption : testing::Test, ClusterBuilder {
  OfflinePreemption() {
    flavor("f").queue("q", {"f"}, 99).preemption = {core::PreemptionPolicy::Whom::kLowerPriority};
    for (const std::string host : {"h0", "h1", "h2", "h3"}) hosts("b/r/" + host + ":4");
  }

  core::Workload& runs(const std::string& name, const std::string& where) {
    return admitted(name, pods("main", 1, 4), where, "f", "q");
  }
  core::Workload& asks(const std::string& name, int count) {
    core::Workload& made = workload(name, {pods("main", count, 4)}, "q");
    made.priority = 1;
    return made;
  }
  /// "new Preempting, evicts a, "
  std::string outcome() {
    core::OfflineScheduler engine(build(), options);
    std::string text;
    for (const core::Decision& each : engine.run(waiting(engine.inventory()))) {
      text += engine.workload(each.workload).name + " " +
              std::string(core::reason_name(each.reason)) + ", ";
      evidence = engine.explain(each, core::Depth::kRemedies);
    }
    for (const core::Eviction& each : engine.evicted().all)
      text += "evicts " + engine.workload(each.victim).name + ", ";
    return text;
  }

  core::EngineOptions options;
  core::Evidence evidence;
};

TEST_F(OfflinePreemption, ScaledGangsGoBeforeTheirBase) {
  core::Workload& base = runs("a", "h0:1 h1:1");
  const std::string name = base.base_gang = base.origin.display();
  runs("b", "h2:1").base_gang = name;
  runs("c", "h3:1").base_gang = name;
  asks("new", 2);
  for (const config::Victims each : {config::Victims::kLeastAtRisk, config::Victims::kFewest}) {
    options.profile.victims = each;
    EXPECT_EQ(outcome(), "new Preempting, evicts b, evicts c, ");
  }
}

TEST_F(OfflinePreemption, OnlyTheLatestSliceGrowsAndItMayEvict) {
  runs("low", "h1:1 h2:1 h3:1");
  const std::string old = runs("old", "h0:1").key();
  asks("slice1", 2).replaces = old;
  asks("slice2", 3).replaces = old;
  EXPECT_EQ(outcome(), "slice2 Preempting, slice1 Gated, evicts low, ");
  options = {.profile = config::kueue_0_19_profile(), .ends_evictions = true};
  EXPECT_THAT(outcome(), testing::StartsWith("slice2 -, slice1 Gated, low "));
}

/// The gang "new" has lost a node, and needs all four hosts. The gang "small" is on one of them.
struct Displacement : OfflinePreemption {
  Displacement() {
    options.profile.protected_gpus = 12;
    core::Workload& lost = asks("new", 4);
    lost.priority = 0;
    lost.status.in_repair = true;
  }
};

TEST_F(Displacement, EvictsAnEqualGangThatThePolicySpares) {
  runs("small", "h0:1");
  EXPECT_EQ(outcome(), "new Preempting, evicts small, ");
}

TEST_F(Displacement, SparesAWorkloadOfADelegatedQueue) {
  runs("small", "h0:1").is_delegated = true;
  EXPECT_EQ(outcome(), "new TopologyFit, ");
}

TEST_F(Displacement, NamesTheHigherGangInItsWay) {
  runs("small", "h0:1").priority = 1;
  EXPECT_EQ(outcome(), "new TopologyFit, ");
  EXPECT_THAT(evidence.preemption_limit, testing::EndsWith("small (higher priority)"));
}

TEST_F(Displacement, IsAdvisedWhileItIsOff) {
  options.profile.protected_gpus = 0;
  runs("small", "h0:1");
  EXPECT_EQ(outcome(), "new TopologyFit, ");
  EXPECT_THAT(evidence.preemption_limit,
              testing::HasSubstr("protectedGpus: 16 it would evict 1 smaller gang and start"));
}

TEST_F(OfflinePreemption, PatienceNeedsATimeAndIsExplained) {
  constexpr std::int64_t kHour = config::kNanosPerHour;
  options.profile = config::goodput_profile();
  asks("new", 4).created = INT64_MIN;
  core::Workload& low = runs("low", "h0:1 h1:1 h2:1 h3:1");
  EXPECT_EQ(outcome(), "new Preempting, evicts low, ");
  low.status.admitted_at = kHour;
  options.now = 2 * kHour - options.profile.restart_time;
  EXPECT_EQ(outcome(), "new Patience, ");
  EXPECT_EQ(evidence.patient.value().gpu_hours, 16);
  EXPECT_EQ(evidence.patient.value().until, options.now + kHour);
  EXPECT_EQ(evidence.patient.value().latest, options.now + 2 * kHour);
}

TEST_F(OfflinePreemption, TheExplanationNamesPodsThatCannotBeVictims) {
  bound_pod("stranger", "h0", 4);
  asks("new", 4);
  EXPECT_THAT(outcome(), testing::Not(testing::HasSubstr("Preempting")));
  EXPECT_FALSE(evidence.preempts_in_vain);
  EXPECT_THAT(evidence.preemption_limit,
              testing::EndsWith("stranger, were not considered as victims"));
}

}  // namespace
}  // namespace tessera::test
