// SPDX-License-Identifier: Apache-2.0
// The random histories rarely stay in these states until their deadlines. Each case does, and the
// checker must report it if the deadline is too late.
#include "tests/server/simulation/checks/cluster_fixture.h"
#include "tests/server/simulation/idle_checks.h"

namespace tessera::simulation {
namespace {

struct LateScene : ClusterFixture {
  void TestBody() override {}
  void start_job(const JobSpec& job) {
    add_job(job);
    run(10);
  }

  TreeService tree{loop, server, workloads};
  IdleChecks checks{*this};
};

struct LateState {
  const char* row;
  std::function<void(LateScene&)> enter;
};

std::vector<LateState> late_states() {
  const auto block_service = [](LateScene& s, std::int64_t pods) {
    s.add_stateful_set({"db", pods});
    s.workloads.add_budget("db", pods);
    s.run(10);
    s.refuse({"/db-", "/eviction"}, 403);
    s.add_job(LateScene::urgent(4));
  };
  return {
      {"it runs with its minimum, and some pods do not appear",
       [](LateScene& s) {
         s.workloads.limit_pods("train", 1);
         s.start_job({.name = "train", .pods = 4, .minimum = 1});
       }},
      {"its pods are not ready",
       [](LateScene& s) {
         s.controllers.lose_image("r-0");
         s.start_job({"train", 4});
       }},
      {"a pod of another scheduler does not yield",
       [](LateScene& s) {
         s.checks.test_idle_nodes();
         s.refuse({"/eviction"}, 503);
         s.start_job({"train", 4});
       }},
      {"an optional subgroup is below its minimum",
       [](LateScene& s) {
         s.tree.scale_to({"one", "two"});
         s.run(10);
         s.tree.set_pods("two-decode", 0);
       }},
      {"its eviction ends no pod",
       [](LateScene& s) {
         s.start_job({"low", 4});
         s.refuse({"patch", "/jobs/low"}, 422);
         s.add_job(LateScene::urgent(4));
       }},
      {"a disruption budget blocks its eviction", [=](LateScene& s) { block_service(s, 4); }},
      {"it waits for the eviction of another victim",
       [=](LateScene& s) {
         s.start_job({"low", 2});
         block_service(s, 2);
       }},
  };
}

/// All deadlines of the replica are that many times as long as the checker expects.
std::string log_of(const LateState& state, std::int64_t factor) {
  LateScene scene;
  scene.network.refusals_are_faults = false;
  ReplicaOptions options{
      .profile = "hasty",
      .configuration = "waitForPodsReady: {timeout: " + std::to_string(2 * factor) + "m}"};
  options.settings.bind_timeout = factor * kBindTimeout;
  options.settings.evict_below_priority = 0;
  options.max_wait_seconds *= factor;
  scene.checker.check_deadlines(options);
  scene.serve(options);
  state.enter(scene);
  scene.run(150);
  return scene.network.log;
}

TEST(DeadlineChecker, AcceptsEachDeadlineAndReportsALaterOne) {
  for (const LateState& state : late_states()) {
    SCOPED_TRACE(state.row);
    EXPECT_THAT(log_of(state, 1), Not(HasSubstr("VIOLATION")));
    EXPECT_THAT(log_of(state, 4), HasSubstr(std::string("has passed its deadline: ") + state.row));
  }
}

}  // namespace
}  // namespace tessera::simulation
