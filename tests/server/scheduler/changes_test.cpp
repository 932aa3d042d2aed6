// SPDX-License-Identifier: Apache-2.0
// What each change does to waiting and to admitted gangs (docs/internals/journal.md).

#include <gtest/gtest.h>

#include "server/scheduler/replay.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

/// One rack of four nodes; job a holds n0 and n1.
struct Changes : testing::Test, Served {
  Changes() : Served(false, "waitForPodsReady: {timeout: 5m}") {
    write(job_yaml("a", 2));
    for (const std::string& each : queue_yamls(99)) EXPECT_EQ(write(each), 200);
    write(node_yaml(0) + node_yaml(1) + node_yaml(2) + node_yaml(3));
    EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  }
};

TEST_F(Changes, OnlyAWaitingGangChangesItsSize) {
  EXPECT_EQ(write(job_yaml("a", 1)), 422);
  write(job_yaml("b", 3));
  EXPECT_EQ(gang("job-b")->reason, core::Reason::kTopologyFit);
  const std::string uid = gang("job-b")->workload->uid;
  EXPECT_EQ(write(job_yaml("b", 1)), 200);
  EXPECT_EQ(nodes("job-b"), "n2 ");
  EXPECT_EQ(gang("job-b")->workload->uid, uid);
  EXPECT_EQ(edit("job-a", R"({"spec":{"active":false}})"), 200);
  EXPECT_EQ(write(job_yaml("a", 3)), 200);
  EXPECT_EQ(nodes("job-a"), "");
  edit("job-a", R"({"spec":{"active":true}})");
  EXPECT_EQ(nodes("job-a"), "n0 n1 n3 ");
}

TEST_F(Changes, JobsAndWorkloadsOfOneBatchKeepTheirOrder) {
  const std::string workload =
      "---\n{apiVersion: kueue.x-k8s.io/v1beta2, kind: Workload, metadata: {name: c}, spec: "
      "{queueName: q, podSets: [{name: main, count: 2, template: {spec: {containers: [{name: c, "
      "resources: {limits: {nvidia.com/gpu: 4}}}]}}}]}}\n";
  write(job_yaml("z", 2) + workload + job_yaml("b", 2));
  EXPECT_EQ(nodes("job-z"), "n2 n3 ");
  remove(job_yaml("z", 2));
  EXPECT_EQ(nodes("c"), "n2 n3 ");
}

TEST_F(Changes, APatchOfALabelLeavesTheNumbersOfTheSpecAsTheyWereWritten) {
  std::string job = job_yaml("b", 1);
  job.insert(job.find("nvidia.com/gpu: 4"), "memory: 129e6, ");
  write(job);
  write(job, {.verb = api::Write::Verb::kPatch, .patch = R"({"metadata":{"labels":{"a":"b"}}})"});
  const live::ObjectPtr object = scheduler->objects().find("jobs.batch/default/b");
  EXPECT_NE(object->text().find(R"("a":"b")"), std::string::npos);
  EXPECT_NE(object->text().find(R"("memory":129e6)"), std::string::npos);
  EXPECT_EQ(object->generation, 1);
}

TEST_F(Changes, RefusalsAndEqualContentWriteNoRow) {
  const std::size_t rows = tail.size();
  EXPECT_EQ(write(job_yaml("a", 2)), 200);
  EXPECT_EQ(write(job_yaml("dry", 2), {.dry_run = true}), 200);
  EXPECT_EQ(write(job_yaml("a", 2), {api::Write::Verb::kCreate}), 409);
  EXPECT_EQ(write(job_yaml("a", 2, ", uid: other")), 409);
  EXPECT_EQ(write(job_yaml("a", 2, ", resourceVersion: '1'")), 409);
  EXPECT_EQ(write(job_yaml("b", -1)), 422);
  EXPECT_EQ(write(job_yaml("Not_A_Name", 1)), 422);
  EXPECT_EQ(write(job_yaml("b", 1, ", name: twice")), 400);
  EXPECT_EQ(write(node_yaml(9), {.by_operator = false}), 403);
  EXPECT_EQ(edit("job-a", R"({"status":{"admission":{"clusterQueue":"x"}}})", false), 403);
  EXPECT_EQ(edit("job-a", R"({"spec":{"queueName":"x"}})"), 422);
  EXPECT_EQ(remove(node_yaml(9)), 404);
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(remove(queue_yamls(99)[i]), 409);
  EXPECT_EQ(tail.size(), rows);
}

TEST_F(Changes, AnEvictionEndsWithTheLastPod) {
  write(pod_yaml("p", "a", "n1") + job_yaml("b", 2));
  remove(node_yaml(0));
  remove(job_yaml("b", 2));
  restart();
  EXPECT_TRUE(gang("job-a")->evicting);
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  remove(pod_yaml("p", "a", "n1"));
  EXPECT_EQ(nodes("job-a"), "n1 n2 ");
}

TEST_F(Changes, ADeletedNodeEvictsTheGangThatIsOnItNow) {
  write(job_yaml("b", 1));
  remove(node_yaml(3));  // nobody is on it
  remove(job_yaml("a", 2));
  write(job_yaml("c", 2));
  EXPECT_EQ(nodes("job-c"), "n0 n1 ");
  remove(node_yaml(1));
  EXPECT_EQ(gang("job-c")->eviction, core::EvictionReason::kNodeFailures);
  EXPECT_EQ(nodes("job-b") + nodes("job-c"), "n2 ");
}

TEST(ChangedFlavors, TheEndOfAGangWhoseFlavorIsGoneWakesThoseThatWait) {
  Served served;
  served.write(node_yaml(0) + job_yaml("a", 1));  // in the flavor "default"
  for (const std::string& each : queue_yamls(99)) served.write(each);
  served.write(job_yaml("b", 1));
  EXPECT_EQ(served.nodes("job-b"), "");
  served.remove(job_yaml("a", 1));
  EXPECT_EQ(served.nodes("job-b"), "n0 ");
}

TEST_F(Changes, BoundPodsUseTheirNodesBeforeAndAfterTheirJob) {
  write(pod_yaml("p", "a", "n0") + pod_yaml("o", "early", "n2"));
  write(job_yaml("early", 1));
  EXPECT_TRUE(gang("job-early")->runs);
  remove(job_yaml("a", 2));
  write(job_yaml("b", 2));
  EXPECT_EQ(nodes("job-b"), "n1 n3 ");
}

TEST_F(Changes, DeadlineAndBackOffSurviveRestarts) {
  write(job_yaml("b", 1));
  write(pod_yaml("p", "b", "n2"));
  now += 301'000'000'000;
  restart();
  restart();
  EXPECT_EQ(nodes("job-a"), "");
  EXPECT_FALSE(gang("job-b")->evicting);
  now += 100'000'000'000;
  settle();
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
}

TEST_F(Changes, AnAdmissionThatIsAFactIsBookedAboveCapacity) {
  Served other;
  other.write(node_yaml(0) + node_yaml(1) + node_yaml(2) + node_yaml(3));
  for (const std::string& each : queue_yamls(99)) other.write(each);
  other.write(job_yaml("b", 3));
  EXPECT_EQ(write(api::Item{nullptr, other.gang("job-b")}.text(), {.facts = true}), 200);
  EXPECT_EQ(nodes("job-b"), "n0 n1 n2 ");
  remove(job_yaml("a", 2));
  write(job_yaml("c", 1));
  EXPECT_EQ(nodes("job-c"), "n3 ");
}

TEST_F(Changes, AFinishedWorkloadStaysFinishedAfterARestart) {
  EXPECT_EQ(edit("job-a", R"({"status":{"conditions":[{"type":"Finished","status":"True"}]}})"),
            200);
  restart();
  write(job_yaml("b", 4));
  EXPECT_TRUE(gang("job-a")->finished());
  EXPECT_EQ(nodes("job-b"), "n0 n1 n2 n3 ");
}

TEST_F(Changes, AStrategicPatchMergesListsByKeyAndAJsonPatchCannotAbort) {
  const auto patch = [&](api::PatchType type, const char* text) {
    return write(node_yaml(2),
                 {.verb = api::Write::Verb::kPatch, .patch_type = type, .patch = text});
  };
  EXPECT_EQ(patch(api::PatchType::kStrategic,
                  R"({"status":{"conditions":[{"type":"Other","status":"False"}]}})"),
            200);
  EXPECT_TRUE(scheduler->objects().cluster().nodes().at(topology::Symbol("n2"))->ready);
  EXPECT_EQ(patch(api::PatchType::kJson, R"([{"op":"add","path":"/kind/x","value":1}])"), 422);
  EXPECT_EQ(patch(api::PatchType::kJson, R"([{"op":"remove","path":"/status/conditions/0"}])"),
            200);
  EXPECT_FALSE(scheduler->objects().cluster().nodes().at(topology::Symbol("n2"))->ready);
}

TEST_F(Changes, RecoveryRefusesASnapshotThatLacksARow) {
  take_snapshot();
  snapshot.erase(snapshot.begin() + 1);
  EXPECT_FALSE(server::Scheduler(make).recover(snapshot, true));
}

TEST_F(Changes, TheCountsOfBudgetsOutlastARestart) {
  scheduler->order(core::order_with({{"ml/db", 1}, {"ml/web", 3}}), now);
  settle();
  take_snapshot();
  scheduler->order(core::order_with({{"ml/db", 0}}), now);
  settle();
  restart();
  EXPECT_EQ(*catalogue->state(false).budget_counts, (core::BudgetCounts{{"ml/web", 3}}));
}

TEST_F(Changes, TwoEditsOfOneVersionInOneTurnConflict) {
  const std::string head =
      R"({"metadata":{"resourceVersion":")" + std::to_string(gang("job-a")->version);
  settles = false;
  EXPECT_EQ(edit("job-a", head + R"(","labels":{"x":"1"}}})"), 200);
  EXPECT_EQ(edit("job-a", head + R"(","labels":{"x":"2"}}})"), 409);
}

TEST_F(Changes, EveryWaitingGangHasItsReasonThoughOnlyTheFirstIsEvaluated) {
  remove(queue_yamls(99)[3]);
  write(job_yaml("b", 3) + job_yaml("c", 3));
  EXPECT_EQ(gang("job-c")->reason, core::Reason::kQueueMissing);
  write(queue_yamls(99)[3]);
  write(job_yaml("d", 3));
  restart();
  for (const char* name : {"job-b", "job-c", "job-d"})
    EXPECT_EQ(gang(name)->reason, core::Reason::kTopologyFit) << name;
  write(queue_yamls(99)[2], {.verb = api::Write::Verb::kPatch,
                             .patch = R"({"spec":{"queueingStrategy":"StrictFIFO"}})"});
  write(job_yaml("e", 1));
  EXPECT_EQ(gang("job-e")->reason, core::Reason::kBehindHead);
}

TEST_F(Changes, HoldKeepsGangsAndHoldAndDrainEvictsThem) {
  const auto stop = [&](std::size_t queue, const std::string& policy) {
    write(queue_yamls(99)[queue], {.verb = api::Write::Verb::kPatch,
                                   .patch = R"({"spec":{"stopPolicy":")" + policy + "\"}}"});
  };
  for (const auto& [queue, reason] : {std::pair(2U, core::EvictionReason::kClusterQueueStopped),
                                      std::pair(3U, core::EvictionReason::kLocalQueueStopped)}) {
    stop(queue, "Hold");
    EXPECT_EQ(nodes("job-a"), "n0 n1 ");
    stop(queue, "HoldAndDrain");
    EXPECT_EQ(nodes("job-a"), "");
    EXPECT_EQ(gang("job-a")->eviction, reason);
    stop(queue, "None");
  }
}

TEST_F(Changes, ANodeStaysFullWhenItsTopologyIsReplaced) {
  std::string other = queue_yamls(99)[0];
  write(other, {.verb = api::Write::Verb::kDelete, .force = true});
  write(other.insert(other.find("{nodeLabel"), "{nodeLabel: os}, "));
  restart();  // the gang is recovered whatever comes first
  write(job_yaml("b", 2) + job_yaml("c", 1));
  EXPECT_EQ(nodes("job-b") + nodes("job-c"), "n2 n3 ");
}

TEST_F(Changes, AGangPastItsTimeHoldsItsNodesWhileAPodRuns) {
  write(pod_yaml("p", "a", "n0"));
  now += 301'000'000'000;
  write(job_yaml("b", 4));
  EXPECT_TRUE(gang("job-a")->evicting);
  EXPECT_EQ(nodes("job-b"), "");
  remove(pod_yaml("p", "a", "n0"));
  EXPECT_EQ(nodes("job-b"), "n0 n1 n2 n3 ");
}

TEST_F(Changes, FinishedWorkloadsGoByAgeAndByNumberAndTheirJobsStayFinished) {
  write(job_yaml("b", 1));
  for (const char* name : {"job-a", "job-b"}) {
    now += 10;
    edit(name, R"({"status":{"conditions":[{"type":"Finished","status":"True"}]}})");
  }
  const auto left_after = [&](std::int64_t retain, std::size_t most) {
    scheduler->expire(now, retain, most);
    settle();
    take_snapshot();
    restart();
    return catalogue->list(live::workload_kind(), {})->items.size();
  };
  EXPECT_EQ(left_after(11, 2), 2U);
  EXPECT_EQ(left_after(11, 1), 1U);
  EXPECT_EQ(left_after(0, 1), 0U);
  EXPECT_EQ(nodes("job-a") + nodes("job-b"), "");
}

TEST_F(Changes, EffectsStayOpenInTheirOrderUntilTheyAreAcknowledged) {
  const auto open = [&] {
    restart();
    std::string text;
    for (const server::LifeEvent& each : events) text += std::string(each.name()) + " ";
    return text;
  };
  acknowledges_evicts = false;
  now -= 3'000'000'000;  // The clock goes back
  edit("job-a", R"({"spec":{"active":false}})");
  take_snapshot();
  edit("job-a", R"({"spec":{"active":true}})");
  EXPECT_EQ(open(), "admit evict ");
  EXPECT_EQ(events[1].gang->eviction, core::EvictionReason::kDeactivated);
  for (const std::size_t i : {0U, 1U}) scheduler->acknowledge(events[i].id, now);
  settle();
  EXPECT_EQ(events.back().waited, 0);
  remove(job_yaml("a", 2));
  EXPECT_EQ(open(), "admit end ");
  setup.effects = false;
  restart();
  EXPECT_EQ(open(), "");
}

TEST_F(Changes, AnEvictedGangKeepsItsNodesUntilTheEvictIsAcknowledged) {
  acknowledges_evicts = false;
  write(job_yaml("b", 4));
  edit("job-a", R"({"spec":{"active":false}})");
  const std::uint64_t evict = events.back().id;
  for (int start = 0; start < 2; ++start) {
    restart();
    EXPECT_EQ(nodes("job-a") + "| " + nodes("job-b"), "n0 n1 | ");
    take_snapshot();
  }
  scheduler->acknowledge(evict, now);
  settle();
  restart();
  EXPECT_EQ(nodes("job-a") + "| " + nodes("job-b"), "| n0 n1 n2 n3 ");
}

TEST_F(Changes, AReplayFollowsRecordedAcknowledgementsAndRejectionsUnderAnyProfile) {
  acknowledges_evicts = false;
  write(job_yaml("b", 4));
  scheduler->acknowledge(events.front().id, now, true);
  settle();
  const std::uint64_t evict = events.back().id;
  write(job_yaml("c", 5));
  scheduler->acknowledge(evict, now);
  settle();
  ASSERT_EQ(nodes("job-b"), "n0 n1 n2 n3 ");
  for (const char* profile : {"", "default", "kueue-0.19"}) {
    server::Replay replay(make, {"", profile}, {});
    ASSERT_TRUE(replay.take(journal, false));
    EXPECT_EQ(replay.counts().decisions, 4U) << profile;
    EXPECT_EQ(replay.counts().differences, 0U) << profile;
  }
}

TEST_F(Changes, AnEvictionWaitsForNobodyOnceEffectsAreTurnedOff) {
  acknowledges_evicts = false;
  edit("job-a", R"({"spec":{"active":false}})");
  setup.effects = false;
  restart();
  EXPECT_EQ(nodes("job-a"), "");
}

TEST_F(Changes, AnEvictedGangCompetesForItsNodesWithItsPlaceInTheQueue) {
  write(job_yaml("b", 3));
  write(pod_yaml("p", "a", "n0"));
  edit("job-a", R"({"spec":{"active":false}})");
  edit("job-a", R"({"spec":{"active":true}})");
  remove(pod_yaml("p", "a", "n0"));
  EXPECT_EQ(gang("job-a")->admissions, 2);
  EXPECT_EQ(nodes("job-b"), "");
}

TEST_F(Changes, ARejectedAdmissionDeactivatesItsGangUntilItIsResumed) {
  write(job_yaml("b", 3));
  const std::uint64_t first = events.front().id;
  scheduler->acknowledge(first, now, true);
  settle();
  restart();
  EXPECT_EQ(gang("job-a")->eviction, core::EvictionReason::kDeactivated);
  EXPECT_EQ(nodes("job-b"), "n0 n1 n2 ");
  remove(job_yaml("b", 3));
  EXPECT_EQ(nodes("job-a"), "");
  edit("job-a", R"({"spec":{"active":false}})");
  edit("job-a", R"({"spec":{"active":true}})");
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
}

TEST_F(Changes, TheRejectionOfAnEarlierAdmissionChangesNothing) {
  const std::uint64_t first = events.front().id;
  now += 1;
  write(job_yaml("b", 2));
  remove(node_yaml(0));
  remove(job_yaml("b", 2));
  scheduler->acknowledge(first, now, true);
  settle();
  EXPECT_EQ(nodes("job-a"), "n1 n2 ");
}

TEST_F(Changes, TheNodesOfNewRacksAreUsedAtOnce) {
  std::string many;
  for (int i = 4; i < 1002; ++i) many += node_yaml(i);
  write(many);
  for (const int node : {1004, 1008, 1012}) {
    write(node_yaml(node));
    EXPECT_TRUE(catalogue->mark().settled);
  }
  write(job_yaml("b", 1) + job_yaml("c", 1) + job_yaml("d", 1));
  EXPECT_EQ(nodes("job-b") + nodes("job-c") + nodes("job-d"), "n1004 n1008 n1012 ");
}

}  // namespace

}  // namespace tessera::test
