// SPDX-License-Identifier: Apache-2.0
// Reservations in a server: the start that clients see, and restarts (docs/guide/backfill.md).
#include <gmock/gmock.h>

#include "server/scheduler/replay.h"
#include "tests/server/scheduler/served.h"

namespace tessera::test {
namespace {

/// One rack. Gang "first" holds half of it for an hour, and "all" waits for the whole.
struct Reserving : testing::TestWithParam<bool>, Served {
  static constexpr std::int64_t kHour = 3'600'000'000'000;
  Reserving()
      : Served(GetParam(),
               "profiles: [{name: easy, extends: backfill, backfill: {limitWeight: 0, workWeight: "
               "0}}]\n",
               "easy") {
    for (const std::string& each : queue_yamls(16)) write(each);
    for (int i = 0; i < 4; ++i) write(node_yaml(i));
    add("first", 2, 3600);
    add("all", 4, 600);
    add("long", 1, 7200);
  }
  void TearDown() override {
    server::Replay replay(make, {"", ""}, {});
    ASSERT_TRUE(replay.take(journal, false));
    EXPECT_EQ(replay.counts().differences, 0U);
  }
  void add(const std::string& name, int pods, int limit) {
    std::string yaml = job_yaml(name, pods);
    yaml.insert(yaml.find("kueue"),
                "kueue.x-k8s.io/max-exec-time-seconds: '" + std::to_string(limit) + "', ");
    now += 1'000'000'000;
    EXPECT_EQ(write(yaml), 200);
  }
};

TEST_P(Reserving, TheReservationIsTheSameAfterARestart) {
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(gang("job-all")->starts_at, gang("job-first")->since + kHour);
    EXPECT_EQ(gang("job-long")->reason, core::Reason::kReserved);
    restart();
  }
  add("short", 1, 60);
  EXPECT_EQ(nodes("job-short"), "n2 ");
  remove(job_yaml("short", 1));
  remove(job_yaml("first", 2));
  EXPECT_EQ(nodes("job-all"), "n0 n1 n2 n3 ");
  EXPECT_EQ(gang("job-all")->starts_at, INT64_MIN);
}

TEST_P(Reserving, TheReservationGoesWithItsHolder) {
  remove(job_yaml("all", 4));
  EXPECT_EQ(nodes("job-long"), "n2 ");
}

TEST_P(Reserving, AHolderThatNoLongerFitsHoldsNothing) {
  remove(node_yaml(3));
  EXPECT_EQ(nodes("job-long"), "n2 ");
  EXPECT_EQ(gang("job-all")->starts_at, INT64_MIN);
}

INSTANTIATE_TEST_SUITE_P(Engines, Reserving, testing::Bool());

}  // namespace
}  // namespace tessera::test
