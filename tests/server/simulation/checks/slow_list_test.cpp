// SPDX-License-Identifier: Apache-2.0
// A list of pods that outlasts its snapshot ends, and misses no change.
#include "tests/server/simulation/checks/cluster_fixture.h"

namespace tessera::simulation {
namespace {

/// A list has at least nine pages of ten seconds each.
struct SlowList : ClusterFixture {
  SlowList() {
    add_daemon_pods();
    network.page_time = 10 * kSecond;
  }
  void run_with_compactions(std::int64_t seconds) {
    for (; seconds > 0; seconds -= 15) {
      server.expire_lists();
      run(15);
    }
  }
};

TEST_F(SlowList, AStartEndsAndKnowsWhatHasChangedOnEarlierPages) {
  Json blocker = pod_manifest({.name = "a-blocker", .way = Way::kSuspend, .queue = ""});
  blocker["spec"]["nodeName"] = "r-0";
  server.put("pods", blocker);
  Replica& replica = start();
  run_with_compactions(60);
  server.erase("pods", "a-blocker");
  add_job({"a-job", 4});
  run_with_compactions(600);
  EXPECT_EQ(replica.status().trouble, "");
  EXPECT_THAT(running("a-job"), SizeIs(4));
}

TEST_F(SlowList, AnOldPageDoesNotBringADeletedPodBack) {
  network.page_time = 0;
  add_job({"last", 4});
  serve();
  network.page_time = 10 * kSecond;
  fail_over();
  run(40);
  server.erase("jobs", "last");
  add_job({"next", 4});
  run(400);
  EXPECT_THAT(running("next"), SizeIs(4));
}

/// The last page has no pod of either gang.
TEST_F(SlowList, APreemptionGoesOnAsSoonAsTheListOfABrokenWatchEnds) {
  network.page_time = 0;
  add_job({"a-low", 4});
  serve();
  network.page_time = 10 * kSecond;
  refuse({"watch /api/v1/pods"}, 410);
  run(40);
  allow_all();
  run(20);
  add_job({.name = "a-high", .pods = 4, .priority_class = "high"});
  run(5);
  ASSERT_THAT(says("a-high"), StartsWith("Waiting Preempting"));
  ASSERT_THAT(running("a-low"), SizeIs(4));
  for (std::size_t last = 0; last != network.log.rfind("list /api/v1/pods"); run(11))
    last = network.log.rfind("list /api/v1/pods");
  EXPECT_THAT(running("a-low"), IsEmpty());
}

TEST_F(SlowList, ListsThatKeepExpiringCountAsTrouble) {
  refuse({"list /api/v1/pods", "continue="}, 410);
  Replica& replica = start();
  run(120);
  EXPECT_THAT(replica.status().trouble, HasSubstr("pods cannot be listed: each list expires"));
  allow_all();
  run(400);
  EXPECT_EQ(replica.status().trouble, "");
}

}  // namespace
}  // namespace tessera::simulation
