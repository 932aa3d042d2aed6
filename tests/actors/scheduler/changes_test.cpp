// SPDX-License-Identifier: Apache-2.0
// What each change does to waiting and to admitted gangs (docs/journal.md).

#include <gtest/gtest.h>

#include "tests/actors/scheduler/served.h"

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
  write(pod_yaml("p", "a", "n1"));
  remove(node_yaml(0));
  restart();
  EXPECT_TRUE(gang("job-a")->evicting);
  EXPECT_EQ(nodes("job-a"), "n0 n1 ");
  remove(pod_yaml("p", "a", "n1"));
  EXPECT_EQ(nodes("job-a"), "n1 n2 ");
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

TEST_F(Changes, AFinishedWorkloadStaysFinishedAfterARestart) {  // cases.md C181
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
  EXPECT_TRUE(scheduler->objects().cluster().nodes()[2].ready);
  EXPECT_EQ(patch(api::PatchType::kJson, R"([{"op":"add","path":"/kind/x","value":1}])"), 422);
  EXPECT_EQ(patch(api::PatchType::kJson, R"([{"op":"remove","path":"/status/conditions/0"}])"),
            200);
  EXPECT_FALSE(scheduler->objects().cluster().nodes()[2].ready);
}

TEST_F(Changes, RecoveryRefusesObjectsThatGiveOtherInputs) {
  for (actors::Row& row : tail) {
    if (const std::size_t at = row.body.find("ism\":2"); at != std::string::npos)
      row.body[at + 5] = '3';
  }
  EXPECT_FALSE(actors::Scheduler(make).recover({}, tail));
}

}  // namespace

}  // namespace tessera::test
