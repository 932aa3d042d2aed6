// SPDX-License-Identifier: Apache-2.0
// A leader hands the ledger of use and the holders to the next one.
#include "model/codec/record_text.h"
#include "server/kubernetes/leading/stored_use.h"
#include "tests/server/simulation/checks/cluster_fixture.h"
#include "tests/server/simulation/kueue.h"

namespace tessera::simulation {
namespace {

struct PastUse : ClusterFixture {
  PastUse() {
    for (const char* name : {"a", "b", "c"}) add_queue(name, 0, true);
    add_queue("lender", 16, true);
    share_by_use(options);
  }

  /// Only the ledger knows that queue a has had the rack. Its next job is older than that of b.
  void use_and_queue_up() {
    add_job({"first", 4});
    serve(options);
    run(100);
    server.erase("jobs", "first");
    add_job({.name = "blocker", .pods = 4, .queue = "c"});
    run(20);
    add_job({"heavy", 4});
    run(2);
    add_job({.name = "light", .pods = 4, .queue = "b"});
    run(2);
  }
  std::string next_to_start() {
    workloads.finish_job("blocker");
    run(20);
    return std::string(running("heavy").empty() ? "" : "heavy") +
           (running("light").empty() ? "" : "light");
  }

  ReplicaOptions options;
};

TEST_F(PastUse, SurvivesAKilledLeaderAndNeedsNoWriteAtRest) {
  use_and_queue_up();
  run(62);
  const std::int64_t activity = network.activity(), used = stored_use("a", "gpuSeconds");
  run(300);
  EXPECT_EQ(network.activity(), activity);
  replicas.back().kill();
  serve(options);
  run(30);
  EXPECT_EQ(stored_use("a", "gpuSeconds"), used);
  EXPECT_EQ(next_to_start(), "light");
}

TEST_F(PastUse, OnlyAGangThatStillRunsIsChargedForTheTimeWithoutALeader) {
  serve(options);
  add_job({"ends", 1});
  add_job({.name = "stays", .queue = "b"});
  run(20);
  ASSERT_EQ(stored_use("a", "gpus"), 0) << "the last write was less than a minute ago";
  replicas.back().terminate();
  server.erase("jobs", "ends");
  run(975);
  serve(options);
  workloads.finish_job("stays");
  run(70);
  EXPECT_THAT(stored_use("a", "gpuSeconds") / 4, testing::AnyOf(18, 19, 20));
  EXPECT_THAT(stored_use("b", "gpuSeconds") / 4, testing::AnyOf(998, 999, 1000, 1001));
}

TEST_F(PastUse, ALedgerThatCouldNotBeWrittenIsChargedOnlyWhileItWasTrue) {
  add_job({"ends", 1});
  serve(options);
  run(95);
  ASSERT_EQ(stored_use("a", "gpus"), 4);
  refuse({"update", "configmaps"}, 403);
  server.erase("jobs", "ends");
  run(3000);
  replicas.back().kill();
  allow_all();
  serve(options);
  run(100);
  EXPECT_EQ(stored_use("a", "gpus"), 0);
  EXPECT_NEAR(static_cast<double>(stored_use("a", "gpuSeconds")) / 4, 100, 5);
}

TEST_F(PastUse, AHolderInAnotherCohortDoesNotHelpAFlood) {
  add_second_cohort(1);
  use_and_queue_up();
  for (const char* name : {"lab-runs", "lab-waits"})
    add_job({.name = name, .queue = "lab", .pool = "lab"});
  run(10);
  EXPECT_EQ(next_to_start(), "light");
}

TEST_F(PastUse, TheHolderSurvivesAFailover) {
  options.profile = "backfill";
  use_and_queue_up();
  fail_over(options);
  EXPECT_EQ(next_to_start(), "heavy");
}

TEST_F(PastUse, ALedgerThatCanBeReadOnlyLaterIsAddedThen) {
  use_and_queue_up();
  replicas.back().terminate();
  const std::int64_t used = stored_use("a", "gpuSeconds");
  refuse({"configmaps"}, 500);
  serve(options);
  allow_all();
  run(70);
  EXPECT_EQ(stored_use("a", "gpuSeconds"), used);
  EXPECT_EQ(next_to_start(), "light");
}

TEST_F(PastUse, ADamagedAndUnwritableLedgerStopsNothing) {
  server.patch("configmaps", "tessera-usage", {{"data", {{"ledger", "{\"entries\":["}}}});
  refuse({"update", "configmaps"}, 403);
  use_and_queue_up();
  EXPECT_EQ(next_to_start(), "light");
  allow_all();
  run(70);
  check_stored_use();
}

TEST_F(PastUse, OrdersDelegatedQueues) {
  Kueue kueue(*this);
  for (const char* name : {"a", "b", "c", "lender"}) kueue.delegate(name);
  serve(options);
  for (const auto& [name, queue] : {std::pair("first", "a"), {"heavy", "a"}, {"light", "b"}}) {
    kueue.submit({name, 4, Way::kSuspend, queue});
    run(10);
  }
  kueue.set_condition("first", "Finished", true);
  run(30);
  EXPECT_THAT(running("light"), SizeIs(4));
  EXPECT_THAT(events("a"), IsEmpty());
}

TEST(StoredUse, DropsTheIdleEntriesWithTheLeastUse) {
  core::UseRecord record{kSecond};
  for (int i = 0; i < 5000; ++i)
    record.entries.push_back({.account = {{}, std::string(100, 'q') + std::to_string(i)},
                              .use = i,
                              .held = i == 0 ? 1 : 0});
  const core::UseRecord kept =
      kubernetes::read_stored_use(kubernetes::with_stored_use("{}", {record})).value().record;
  EXPECT_THAT(core::text_of_value(kept).size() / 1024, testing::AnyOf(510U, 511U));
  EXPECT_EQ(kept.entries.front().held, 1);
  EXPECT_EQ(kept.entries.back().use, 5001 - std::ssize(kept.entries));
}

using LedgerTerms = ClusterFixture;

TEST_F(LedgerTerms, ALaterTermInTheFirstReadIsOverwrittenOnlyAfterTheLeaseIsConfirmed) {
  const auto term = [&] {
    return text(server.get("configmaps", "tessera-usage"), {"data", "term"});
  };
  ReplicaOptions sharing;
  share_by_use(sharing);
  sharing.settings.lease_duration = 600 * kSecond;
  refuse({"get", "tessera-usage"}, 500);
  serve(sharing).lease_api().stall(200 * kSecond);
  const std::string ledger = kubernetes::with_stored_use("{}", {{3600 * kSecond}, {}, 99});
  server.patch("configmaps", "tessera-usage", Json::parse(ledger));
  allow_all();
  run(190);
  EXPECT_EQ(term(), "99");
  run(130);
  EXPECT_EQ(term(), "1");
}

TEST_F(LedgerTerms, ALaterTermIsOverwrittenOnlyByALeaderThatHasInheritedIt) {
  ReplicaOptions sharing;
  share_by_use(sharing);
  Replica& first = serve(sharing);
  run(70);
  server.patch("configmaps", "tessera-usage", {{"data", {{"term", "99"}}}});
  add_job({"work", 1});
  run(130);
  EXPECT_EQ(stored_use("a", "gpus"), 0);
  first.terminate();
  serve(sharing);
  run(130);
  EXPECT_EQ(stored_use("a", "gpus"), kGpusPerNode);
}

}  // namespace
}  // namespace tessera::simulation
