// SPDX-License-Identifier: Apache-2.0
// What a standalone server shows of a finished job, and when it deletes one.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

struct JobEnds : testing::Test, Served {
  static constexpr std::int64_t kSecond = config::kNanosPerSecond;

  JobEnds() {
    for (const std::string& each : queue_yamls(99)) write(each);
    write(node_yaml(0) + node_yaml(1));
  }

  void patch(const std::string& name, const std::string& text) {
    EXPECT_EQ(write("{apiVersion: batch/v1, kind: Job, metadata: {name: " + name + "}}",
                    {.verb = api::Write::Verb::kPatch, .patch = text, .by_operator = true}),
              200);
  }
  void finish(const std::string& name, const std::string& condition = "Complete") {
    patch(name, R"({"status":{"conditions":[{"status":"True","type":")" + condition + "\"}]}}");
  }
  bool has(const std::string& name) const {
    return scheduler->objects().find(live::find_api_kind("batch", "Job")->key("default", name)) !=
           nullptr;
  }
  void pass(std::int64_t seconds, std::int64_t retain = 0) {
    scheduler->expire_jobs(now += seconds * kSecond, retain * kSecond);
    settle();
  }
};

TEST_F(JobEnds, AFailedJobIsToldFromACompletedOneAlsoAfterARestart) {
  write(job_yaml("good", 1) + job_yaml("bad", 1));
  finish("good");
  finish("bad", "Failed");
  take_snapshot();
  restart();
  EXPECT_FALSE(gang("job-good")->workload->status.failed);
  EXPECT_TRUE(gang("job-bad")->workload->status.failed);
  EXPECT_THAT(dump(), testing::HasSubstr("The job has failed"));
}

TEST_F(JobEnds, TheTimeToLiveCountsFromTheEndAndOutlivesARestart) {
  write(job_yaml("short", 1) + job_yaml("plain", 1));
  patch("short", R"({"spec":{"ttlSecondsAfterFinished":60}})");
  pass(1000);
  EXPECT_TRUE(has("short"));
  finish("short");
  finish("plain");
  pass(59);
  restart();
  pass(0);
  EXPECT_TRUE(has("short"));
  pass(1);
  EXPECT_FALSE(has("short") || gang("job-short"));
  pass(100'000'000);
  EXPECT_TRUE(has("plain"));
}

TEST_F(JobEnds, ATimeToLiveCanChangeAfterTheEnd) {
  write(job_yaml("a", 1));
  patch("a", R"({"spec":{"ttlSecondsAfterFinished":10}})");
  finish("a");
  patch("a", R"({"spec":{"ttlSecondsAfterFinished":100}})");
  pass(99);
  EXPECT_TRUE(has("a"));
  pass(1);
  EXPECT_FALSE(has("a"));
}

TEST_F(JobEnds, ARetentionDeletesOnlyFinishedJobsAlsoIfTheirWorkloadsAreGone) {
  write(job_yaml("ended", 1) + job_yaml("runs", 1) + job_yaml("waits", 2));
  finish("ended");
  scheduler->expire(now, 0, 0);
  pass(59, 60);
  EXPECT_TRUE(has("ended"));
  pass(1, 60);
  EXPECT_FALSE(has("ended"));
  EXPECT_TRUE(has("runs") && has("waits"));
}

TEST_F(JobEnds, ASmallStoreDeletesTheOldestAndRefusesNothing) {
  constexpr int kJobs = 300;
  const auto name = [](int number) { return "j" + std::to_string(number); };
  const api::WriteBounds bounds{10'000, scheduler->objects().bytes() + 60'000};
  for (int i = 0; i < kJobs; ++i) {
    const auto answer =
        scheduler->write(*api::writes_of(job_yaml(name(i), 1), {}), now += kSecond, bounds)[0];
    ASSERT_TRUE(answer) << i << ": " << answer.error().message;
    settle();
    finish(name(i));
    for (const server::LifeEvent& each : std::exchange(events, {}))
      scheduler->acknowledge(each.id, now);
  }
  int first_kept = 0;
  while (!has(name(first_kept))) ++first_kept;
  EXPECT_THAT(first_kept, testing::AllOf(testing::Gt(0), testing::Lt(kJobs - 10)));
  for (int i = first_kept; i < kJobs; ++i) EXPECT_TRUE(has(name(i))) << i;
}

}  // namespace
}  // namespace tessera::test
