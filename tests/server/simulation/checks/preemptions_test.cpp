// SPDX-License-Identifier: Apache-2.0
// A preemption is committed or aborted as a whole, and a new leader continues it.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

struct OwnedPreemption : ClusterFixture {
  /// Two StatefulSets fill the rack. Only "guarded" has a disruption budget, which allows all.
  void start_victims() {
    add_stateful_set({"guarded", 2});
    add_stateful_set({"plain", 2});
    workloads.add_budget("guarded", 2);
    serve();
    run(10);
  }
  Json preemptor_of(const std::string& victim) { return field(gang_status(victim), {"preemptor"}); }
  Json promise(const std::string& owner) {
    return field(gang_status(owner), {"requeueState", "promise"});
  }
  void expect_no_stop() { EXPECT_THAT(network.log, Not(HasSubstr("/eviction 201"))); }
};

TEST_F(OwnedPreemption, StopsNoPodForAGangThatIsDeniedForGood) {
  start_victims();
  refuse({"create ", "/gangs", "job-urgent"}, 403, "change freeze");
  add_job(urgent(4));
  run(1000);
  expect_no_stop();
  EXPECT_THAT(events("urgent"), HasSubstr("PreemptionAborted"));
  allow_all();
  run(800);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(OwnedPreemption, EndsThePromiseOfAGrowingGangAtItsDeadline) {
  add_stateful_set({"low", 2});
  add_job(urgent(2));
  serve();
  run(10);
  refuse({"update ", "/gangs/job-urgent"}, 503);
  workloads.resize("urgent", 4);
  run(110);
  ASSERT_THAT(says("low"), StartsWith("Evicting Preempted"));
  run(15);
  EXPECT_THAT(says("low"), StartsWith("Admitted"));
  expect_no_stop();
  allow_all();
  run(90);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(OwnedPreemption, WaitsForAPromisedNodeThatTheSchedulerHasNotHeardOf) {
  add_stateful_set({"low", 4});
  ReplicaOptions options;
  options.least_commit_time = 500 * kMillisecond;
  serve(options);
  run(10);
  network.intercept = [&](const Request& request) -> std::optional<Answer> {
    // This write is tried again before the scheduler has answered the node's change.
    if (!request.body.contains("waitsFor") || !is_usable(server.get("nodes", "r-0")))
      return std::nullopt;
    server.patch("nodes", "r-0", {{"spec", {{"unschedulable", true}}}});
    return Answer{503};
  };
  add_job(urgent(4));
  run(30);
  expect_no_stop();
  EXPECT_THAT(says("low"), StartsWith("Admitted"));
}

TEST_F(OwnedPreemption, TwoThatCountOnEachOtherCommitTogether) {
  add_rack("r", 6);
  add_queue("a", 24);
  add_stateful_set({"first", 3});
  serve();
  run(10);
  add_stateful_set({"second", 3});
  run(10);
  refuse({"create ", "/gangs", R"("name":"job-early)"}, 503);
  add_job({"early", 2, Way::kGate, "a", kGpusPerNode, "high"});
  run(3);
  add_job(urgent(2));
  run(3);
  for (const std::string& each : running("second")) {
    if (index_of(server.get("pods", each)) == 0)
      server.patch("nodes", node(each), {{"spec", {{"unschedulable", true}}}});
  }
  run(3);
  expect_no_stop();
  ASSERT_EQ(text(preemptor_of("first"), {"name"}), "job/urgent");
  ASSERT_EQ(text(preemptor_of("second"), {"name"}), "job/early");
  refuse({"/eviction"}, 503);
  run(20);
  ASSERT_THAT(promise("early")["waitsFor"], SizeIs(2));
  ASSERT_THAT(promise("urgent")["waitsFor"], SizeIs(2));
  allow_all();
  run(60);
  EXPECT_THAT(running("early"), SizeIs(2));
  EXPECT_THAT(running("urgent"), SizeIs(2));
  EXPECT_THAT(network.log, Not(HasSubstr("EvictionCancelled")));
}

/// The parameter is the part of the requests that fails, and thereby keeps the preemption in a
/// stage.
struct PreemptionInStage : OwnedPreemption, testing::WithParamInterface<const char*> {
  PreemptionInStage() {
    start_victims();
    refuse({GetParam()}, 503);
    add_job(urgent(4));
    run(10);
  }
  void expect_that_it_goes_on(const Json& named) {
    run(10);
    EXPECT_EQ(preemptor_of("plain"), named);
    EXPECT_THAT(says("plain"), HasSubstr("evicted for ml/job-urgent (InClusterQueue)"));
    allow_all();
    run(60);
    EXPECT_THAT(running("urgent"), SizeIs(4));
  }
};

TEST_P(PreemptionInStage, IsContinuedByANewLeader) {
  const Json named = preemptor_of("plain");
  EXPECT_EQ(text(named, {"name"}), "job/urgent");
  EXPECT_EQ(text(named, {"reason"}), "InClusterQueue");
  fail_over();
  expect_that_it_goes_on(named);
}

TEST_P(PreemptionInStage, IsContinuedFromGangsThatNameNoPreemptor) {
  const Json named = preemptor_of("plain");
  replicas.back().terminate();
  for (const auto& [name, gang] : FakeApiServer::Objects(server.all("gangs")))
    server.patch("gangs", name, {{"status", {{"preemptor", nullptr}}}});
  serve();
  expect_that_it_goes_on(named);
}

constexpr std::array kStageNames = {"Proposed", "StoppingGuarded", "StoppingAll"};
INSTANTIATE_TEST_SUITE_P(Stages, PreemptionInStage,
                         testing::Values("waitsFor", "/guarded-0/eviction", "/plain-0/eviction"),
                         [](const auto& each) { return kStageNames.at(each.index); });

}  // namespace
}  // namespace tessera::simulation
