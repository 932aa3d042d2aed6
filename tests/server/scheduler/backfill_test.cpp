// SPDX-License-Identifier: Apache-2.0
// Reservations in a server: the start that clients see, and restarts (docs/guide/backfill.md).
#include <gmock/gmock.h>

#include "ingest/reader/load_settings.h"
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

/// One rack, under the profile `default`, in which gangs above 8 GPUs count as large.
struct ReservingByDefault : testing::Test, Served {
  static constexpr std::int64_t kSecond = 1'000'000'000, kWeek = kSecond * 7 * 86'400;
  ReservingByDefault()
      : Served(false, "profiles: [{name: own, backfill: {largeGpus: 8}}]\n", "own") {
    for (const std::string& each : queue_yamls(16)) write(each);
    for (int i = 0; i < 4; ++i) write(node_yaml(i));
  }
  /// Returns true if the job starts.
  bool add(const std::string& name, int pods) {
    now += kSecond;
    EXPECT_EQ(write(job_yaml(name, pods)), 200);
    return !nodes("job-" + name).empty();
  }
};

TEST_F(ReservingByDefault, TheOrderStaysForAWeek) {
  add("first", 2);
  add("all", 4);
  now += kWeek - 60 * kSecond;
  EXPECT_TRUE(add("small", 1));
}

TEST_F(ReservingByDefault, AGangReservesAfterAWeekAndEvictsNobody) {
  add("first", 2);
  add("all", 4);
  now += kWeek - 60 * kSecond;
  EXPECT_TRUE(add("young", 1));
  remove(job_yaml("first", 2));
  now += 60 * kSecond;
  EXPECT_FALSE(add("small", 1));
  EXPECT_EQ(gang("job-small")->reason, core::Reason::kReserved);
  EXPECT_NE(nodes("job-young"), "");
  remove(job_yaml("young", 1));
  EXPECT_EQ(nodes("job-all"), "n0 n1 n2 n3 ");
}

TEST_F(ReservingByDefault, ALargeGangThatHasLostANodeReservesAtOnce) {
  add("train", 4);
  remove(node_yaml(0));
  now += 3'600 * kSecond;
  EXPECT_TRUE(add("blocker", 1));
  write(node_yaml(0));
  EXPECT_FALSE(add("small", 1));
  remove(job_yaml("blocker", 1));
  EXPECT_EQ(nodes("job-train"), "n0 n1 n2 n3 ");
}

TEST(StoredSettings, KeepAProfileThatHadTheNameOfABuiltInOne) {
  const server::Setup setup = server::Setup::of_row(
      R"({"profile": "backfill", "configuration": "apiVersion: tessera.dev/v1alpha1\nkind: )"
      R"(Configuration\nprofiles:\n- name: backfill\n  algorithm: {}\n  batch: 7\n"})");
  const config::LoadedSettings read = config::parse_settings(setup.configuration, "journal");
  ASSERT_THAT(read.errors, testing::IsEmpty());
  EXPECT_EQ(read.settings.find_profile(setup.profile)->batch, 7);
}

}  // namespace
}  // namespace tessera::test
