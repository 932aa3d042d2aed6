// SPDX-License-Identifier: Apache-2.0
// Pods of other schedulers yield to a gang if their priority is low enough.
#include "tests/server/simulation/adapters.h"
#include "tests/server/simulation/checks/cluster_fixture.h"
#include "tests/server/simulation/idle_checks.h"

namespace tessera::simulation {
namespace {

struct Yielding : ClusterFixture {
  void start_checks() {
    checks.test_idle_nodes();
    serve(options);
  }
  void add_check(const std::string& on, const char* patch = "{}") {
    Json check = checks.pod_on(on);
    check.merge_patch(Json::parse(patch));
    server.put("pods", check);
  }
  void require_checks(std::int64_t count) {
    checks.add_budget(count);
    run(2);
  }

  IdleChecks checks{*this};
  ReplicaOptions options;
};

TEST_F(Yielding, AnUnreadyPodYieldsOnlyIfItsBudgetLetsItGo) {
  start_checks();
  for (const std::string& each : running("idle")) controllers.crash_in_place(each, 1000 * kSecond);
  require_checks(1);
  add_job(urgent(1));
  run(30);
  EXPECT_THAT(says("urgent"), StartsWith("Waiting"));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
  server.patch("poddisruptionbudgets", "idle",
               {{"spec", {{"unhealthyPodEvictionPolicy", "AlwaysAllow"}}}});
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(1));
}

TEST_F(Yielding, APodWhoseSuccessorWouldClaimTheGpusAgainIsNotEvicted) {
  for (const char* name : {"r-0", "r-1", "r-2", "r-3"}) {
    add_check(
        name,
        R"({"metadata": {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "idle"}]},
                        "status": {"extendedResourceClaimStatus": {"resourceClaimName": "gpus"}}})");
  }
  workloads.stop_controller("idle");
  serve(options);
  add_job(urgent(1));
  run(30);
  EXPECT_THAT(running("idle"), SizeIs(4));
}

TEST_F(Yielding, CanBeTurnedOff) {
  options.settings.evict_below_priority = INT32_MIN;
  start_checks();
  add_job(urgent(1));
  run(60);
  EXPECT_THAT(running("idle"), SizeIs(4));
}

TEST_F(Yielding, OnlyTheNeededPodsGoAndNoGangIsPreempted) {
  add_job({"low", 1});
  start_checks();
  add_job(urgent(2, Way::kSuspend));
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(2));
  EXPECT_THAT(running("low"), SizeIs(1));
  EXPECT_THAT(running("idle"), SizeIs(1));
  EXPECT_THAT(events("idle-0"), HasSubstr("Preempted"));
}

TEST_F(Yielding, TheLowestPriorityOnANodeGoesFirst) {
  for (const int priority : {-1, -9}) {
    Json check = checks.pod_on("r-0");
    check["spec"]["priority"] = priority;
    check["spec"]["containers"][0]["resources"]["limits"][kGpu] = "2";
    server.put("pods", check);
  }
  serve(options);
  add_job({.name = "half", .gpus = 2});
  run(20);
  EXPECT_THAT(nodes("half"), ElementsAre("r-0"));
  EXPECT_THAT(running("idle"), ElementsAre("idle-0"));
}

TEST_F(Yielding, PodsOfNodesOfKueueAndAtTheThresholdStay) {
  add_check(
      "r-0",
      R"({"metadata":{"ownerReferences":[{"apiVersion":"apps/v1","kind":"DaemonSet","name":"d"}]}})");
  add_check("r-1", R"({"metadata":{"annotations":{"kubernetes.io/config.mirror":"x"}}})");
  add_check("r-2", R"({"metadata":{"labels":{"kueue.x-k8s.io/podset":"main"}}})");
  add_check("r-3", R"({"spec":{"priority":0}})");
  serve(options);
  add_job(urgent(1));
  run(60);
  EXPECT_THAT(says("urgent"), StartsWith("Waiting"));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
}

TEST_F(Yielding, AGangOfNoHigherPriorityWaitsAndThenDoesNotYieldItself) {
  start_checks();
  workloads.inject("low", [](Json& made) { made["spec"]["priority"] = -1; });
  add_job({"low", 1});
  run(60);
  EXPECT_THAT(running("idle"), SizeIs(4));
  EXPECT_THAT(says("low"), HasSubstr("do not yield to it"));
  server.delete_pod("idle-2");
  run(30);
  add_queue("a", 400);
  add_job({"wide", 4});
  run(30);
  EXPECT_THAT(nodes("low"), ElementsAre("r-2"));
  EXPECT_THAT(running("idle"), SizeIs(3));
}

TEST_F(Yielding, ABudgetCountsBeforeAnybodyIsStopped) {
  add_job({"low", 1});
  start_checks();
  run(20);
  require_checks(1);
  add_job(urgent(4));
  run(60);
  fail_over(options);
  EXPECT_THAT(running("idle"), SizeIs(3));
  EXPECT_THAT(events("low"), Not(HasSubstr("Preempted")));
  require_checks(0);
  run(40);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(Yielding, AfterARefusalTheGangBacksOff) {
  start_checks();
  refuse({"/eviction"}, 403, "a policy forbids it");
  add_job({"train", 4});
  run(30);
  EXPECT_THAT(says("train"),
              AllOf(StartsWith("Waiting Backoff"), HasSubstr("a policy forbids it")));
  allow_all();
  run(150);
  EXPECT_THAT(running("train"), SizeIs(4));
}

TEST_F(Yielding, APodStopsYieldingWhenItsBudgetHasRefusedItsEviction) {
  start_checks();
  workloads.stop_controller("idle");
  network.intercept = [this](const Request& request) -> std::optional<Answer> {
    if (!request.path.ends_with("/eviction")) return std::nullopt;
    if (server.get("poddisruptionbudgets", "idle").is_null()) checks.add_budget(4);
    return Answer{429, "", "the eviction would violate the pod's disruption budget", 0, true};
  };
  add_job({"train", 4});
  run(3);
  add_job({"next", 1});
  run(3);
  EXPECT_THAT(events("next"), Not(HasSubstr("Admitted")));
}

TEST_F(Yielding, NoOtherPodYieldsUntilTheBudgetShowsAnEviction) {
  start_checks();
  require_checks(3);
  add_job({"first", 1});
  add_job({"second", 1});
  network.intercept = [this](const Request& request) -> std::optional<Answer> {
    if (!request.path.ends_with("/eviction")) return std::nullopt;
    // The budget's controller counts this a moment later.
    loop.after(0, [this] { server.delete_pod("idle-0"); });
    return Answer{201};
  };
  run(20);
  EXPECT_THAT(running("first"), SizeIs(1));
  EXPECT_THAT(events("second"), Not(HasSubstr("Admitted")));
}

TEST_F(Yielding, EvictionsThatKeepFailingHaveADeadline) {
  start_checks();
  refuse({"/eviction"}, 503);
  add_job({"train", 4});
  run(130);
  EXPECT_THAT(says("train"), StartsWith("Waiting Backoff"));
}

TEST_F(Yielding, ASuccessorMakesTheGangBackOff) {
  start_checks();
  controllers.delay_next_step("idle-3", 15 * kSecond);
  add_job({"train", 4});
  run(12);
  add_check("r-0");
  run(60);
  EXPECT_THAT(running("idle"), ElementsAre("idle-4"));
  EXPECT_THAT(says("train"), AllOf(StartsWith("Waiting Backoff"), HasSubstr("has taken node r-0")));
}

TEST_F(Yielding, ASpareThatIsBeingTestedRepairsAGang) {
  add_job({"train", 3});
  start_checks();
  run(20);
  controllers.drain("r-0");
  run(40);
  EXPECT_THAT(nodes("train"), ElementsAre("r-1", "r-2", "r-3"));
  EXPECT_THAT(events("train"), Not(HasSubstr("NodeFailures")));
}

TEST_F(Yielding, APodGoesForTheDevicesThatItHasClaimed) {
  Adapters adapters(*this);
  adapters.add_template("four", "rdma", 4);
  Json check = checks.pod_on("r-0"), job = job_manifest({"train", 4});
  check["spec"]["containers"][0].erase("resources");
  Adapters::claim(check, "nic");
  Adapters::claim(job["spec"]["template"], "four");
  server.put("pods", check);
  serve(options);
  server.put("jobs", job);
  run(30);
  EXPECT_THAT(running("train"), SizeIs(4));
  EXPECT_THAT(running("idle"), IsEmpty());
}

TEST_F(Yielding, VictimsGetOnlyTheRestOfABudget) {
  add_stateful_set({.name = "db"});
  start_checks();
  run(20);
  Json budget = named("shared");
  budget["spec"]["selector"] = Json::object();
  // The model counts only the pods of an owner with the budget's name, and there are none.
  budget["spec"]["minAvailable"] = -3;
  server.put("poddisruptionbudgets", budget);
  run(2);
  add_job(urgent(4));
  run(60);
  EXPECT_THAT(running("idle"), SizeIs(3));
  EXPECT_THAT(running("db"), SizeIs(1));
  EXPECT_THAT(says("urgent"), HasSubstr("disruption budget ml/shared"));
  server.erase("pods", *running("idle").begin());
  run(60);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

}  // namespace
}  // namespace tessera::simulation
