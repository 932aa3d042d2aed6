// SPDX-License-Identifier: Apache-2.0
// Promises and reservations last as long as their gangs need them, and no longer.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

using HeldRoom = ClusterFixture;

TEST_F(HeldRoom, AGangShowsNoStartThatRestsOnAGuess) {
  add_job({"endless"});
  serve({"reserving"});
  add_job({"wide", 4});
  run(5);
  EXPECT_THAT(text(gang_status("wide"), {"requeueState", "startsAt"}), Not(IsEmpty()));
  EXPECT_EQ(text(gang_status("wide"), {"requeueState", "startsBy"}), "unknown");
}

TEST_F(HeldRoom, AReservationOutlastsACordonDuringOtherChanges) {
  add_job({.name = "short", .limit_seconds = 3600});
  serve({"reserving"});
  add_job({"wide", 4});
  run(5);
  add_job({"small", 1});
  server.patch("nodes", "r-3", {{"spec", {{"unschedulable", true}}}});
  run(10);
  add_queue("b", 4);
  workloads.patch("wide", {{"metadata", {{"annotations", {{"tessera.dev/max-patience", "1s"}}}}}});
  run(10);
  EXPECT_THAT(says("small"), StartsWith("Waiting Reserved"));
  server.patch("nodes", "r-3", {{"spec", {{"unschedulable", false}}}});
  workloads.finish_job("short");
  run(10);
  EXPECT_THAT(running("wide"), SizeIs(4));
}

TEST_F(HeldRoom, APreemptorTakesTheHostsOfAReservationThatEnds) {
  add_queue("b", 16);
  add_job({.name = "low", .pods = 4, .limit_seconds = 3600});
  serve({"reserving"});
  add_job(
      {.name = "wide", .pods = 4, .way = Way::kSuspend, .queue = "b", .priority_class = "high"});
  run(5);
  add_job(urgent(1));
  run(10);
  ASSERT_THAT(running("low"), SizeIs(4));
  set_active("wide", false);
  run(45);
  EXPECT_THAT(running("urgent"), SizeIs(1));
}

TEST_F(HeldRoom, ARaisedDeadlineDoesNotMoveAReservation) {
  Json job = job_manifest({"short", 1});
  job["spec"]["activeDeadlineSeconds"] = 60;
  server.put("jobs", job);
  serve({"reserving"});
  workloads.patch("short", {{"spec", {{"activeDeadlineSeconds", 600000}}}});
  add_job({"wide", 4});
  run(5);
  fail_over({"reserving"});
  run(30);
  EXPECT_THAT(running("short"), SizeIs(1));
  run(45);
  EXPECT_THAT(running("wide"), SizeIs(4));
}

TEST_F(HeldRoom, AnEvictionEndsWithItsPreemptorAlthoughAnotherGangWaitsForTheRoom) {
  add_stateful_set({.name = "db", .pods = 4});
  serve();
  run(10);
  const auto pods = running("db");
  refuse({"/eviction"}, 500);
  add_job(urgent(2));
  run(3);
  add_job({"equal", 2});
  run(3);
  EXPECT_THAT(says("equal"), StartsWith("Waiting Preempting"));
  server.erase("jobs", "urgent");
  run(3);
  allow_all();
  run(60);
  EXPECT_EQ(running("db"), pods);
}

TEST_F(HeldRoom, AnEvictionForAGrowingJobEndsWhenThatJobFails) {
  add_stateful_set({.name = "db", .pods = 2});
  add_job(urgent(2));
  serve();
  run(10);
  const auto pods = running("db");
  refuse({"/eviction"}, 500);
  workloads.resize("urgent", 4);
  run(3);
  ASSERT_THAT(says("db"), StartsWith("Evicting Preempted"));
  workloads.stop_controller("urgent");
  workloads.fail_job("urgent");
  run(3);
  allow_all();
  run(60);
  EXPECT_EQ(running("db"), pods);
}

TEST_F(HeldRoom, APromiseEndsWhenOneOfSeveralVictimsCannotStop) {
  ReplicaOptions options;
  options.settings.reclaim_ignores_budgets = true;
  serve(options);
  add_stateful_set({"service", 2});
  add_job({"low", 2});
  run(10);
  workloads.add_budget("service", 0);
  network.intercept = [](const Request& request) -> std::optional<Answer> {
    const bool stops = request.resource == "pods/eviction" ||
                       (request.verb == "patch" && request.resource == "jobs.batch");
    return stops ? std::optional(Answer{0, "", "connection reset"}) : std::nullopt;
  };
  set_active("service", false);
  run(1);
  add_job(urgent(4));
  run(2);
  ASSERT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
  refuse({"patch", "/jobs/"}, 0);
  run(12);
  allow_all();
  run(120);
  EXPECT_THAT(says("urgent"), StartsWith("Waiting Quota"));
  EXPECT_THAT(running("low"), SizeIs(2));
}

TEST_F(HeldRoom, APromiseEndsWhenABudgetSparesOneOfItsVictims) {
  serve();
  add_stateful_set({"first", 2});
  add_stateful_set({"second", 2});
  workloads.add_budget("first", 2);
  run(10);
  refuse({"/eviction"}, 503);
  add_job(urgent(4));
  run(2);
  ASSERT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
  workloads.add_budget("second", 0);
  run(8);
  allow_all();
  run(60);
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction 201")));
}

TEST_F(HeldRoom, APromiseOutlastsTheReturnOfADeadNodeWithAnOverduePod) {
  add_queue("a", 12);
  add_job({"old", 1});
  serve();
  run(10);
  const std::string stuck = pod("old", 0), dead = node(stuck);
  controllers.fail_node(dead);
  server.erase("jobs", "old");
  run(60);
  add_job({"low", 3});
  run(10);
  for (const std::string& each : running("low")) controllers.delay_next_step(each, 5 * kSecond);
  add_job(urgent(3));
  run(2);
  ASSERT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
  controllers.delay_next_step(stuck, 20 * kSecond);
  controllers.repair_node(dead);
  run(8);
  ASSERT_FALSE(server.get("pods", stuck).is_null());
  EXPECT_THAT(running("urgent"), SizeIs(3));
}

TEST_F(HeldRoom, AVictimKeepsItsRoomWhileTheCreationOfItsGangMayStillArrive) {
  serve();
  refuse({"create ", "/gangs", R"("name":"job-low)"}, 0);
  add_job({"low", 4});
  run(2);
  add_job(urgent(4));
  run(5);
  EXPECT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
  allow_all();
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(HeldRoom, APromiseIsRecordedBeforeAFailoverCanLoseIt) {
  add_stateful_set({"low", 4});
  Replica& leader = serve();
  run(10);
  server.observe([&](const std::string& resource, const Json& before, const Json& after) {
    if (resource == "pods" && is_running(before) && !is_running(after)) leader.kill();
  });
  add_job(urgent(4, Way::kSuspend));
  run(2);
  ASSERT_FALSE(leader.process().alive());
  EXPECT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
}

TEST_F(HeldRoom, VictimsWaitUntilThePromiseIsRecorded) {
  add_stateful_set({"low", 4});
  serve();
  run(10);
  refuse({"create ", "/gangs", "job-urgent"}, 503);
  add_job(urgent(4));
  run(10);
  ASSERT_THAT(says("low"), StartsWith("Evicting Preempted"));
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
  allow_all();
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(4));
}

TEST_F(HeldRoom, APreemptorLearnsThatItsGangIsDeniedForGood) {
  add_stateful_set({"low", 4});
  serve();
  run(10);
  refuse({"create ", "/gangs", "job-urgent"}, 403, "change freeze");
  add_job(urgent(4));
  run(200);
  EXPECT_THAT(events("urgent"), HasSubstr("its Gang cannot be written: change freeze"));
  EXPECT_THAT(running("low"), SizeIs(4));
}

TEST_F(HeldRoom, APreemptorWaitsForItsPromiseInsteadOfANodeThatItAvoids) {
  controllers.set_unbindable("r-0", true);
  add_job(urgent(3));
  serve();
  run(150);
  add_job({"low", 2});
  run(85);
  ASSERT_THAT(nodes("low"), ElementsAre("r-1"));
  controllers.delay_next_step(pod("low", 1), 20 * kSecond);
  run(10);
  ASSERT_THAT(says("urgent"), StartsWith("Waiting Preempting"));
  run(30);
  EXPECT_THAT(nodes("urgent"), ElementsAre("r-1", "r-2", "r-3"));
}

TEST_F(HeldRoom, VictimsWaitForTheEvictionOfAnotherPreemptorThatMayBeCancelled) {
  add_stateful_set({"first", 2});
  serve();
  run(10);
  add_stateful_set({"second", 2});
  run(10);
  refuse({"create ", "/gangs", R"("name":"job-early)"}, 503);
  add_job({"early", 1, Way::kGate, "a", kGpusPerNode, "high"});
  run(3);
  ASSERT_THAT(says("second"), StartsWith("Evicting Preempted"));
  add_job(urgent(3));
  run(3);
  ASSERT_THAT(says("first"), StartsWith("Evicting Preempted"));
  server.erase("jobs", "early");
  run(3);
  EXPECT_THAT(network.log, Not(HasSubstr("/eviction")));
  run(30);
  EXPECT_THAT(running("urgent"), SizeIs(3));
}

}  // namespace
}  // namespace tessera::simulation
