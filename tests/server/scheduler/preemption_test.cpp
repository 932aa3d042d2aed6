// SPDX-License-Identifier: Apache-2.0
// Preemption in a server: held room, restarts, and victims that end late
// (docs/guide/preemption.md).

#include <gmock/gmock.h>

#include <random>
#include <set>
#include <sstream>

#include "server/scheduler/replay.h"
#include "server/views/queue_usage.h"
#include "tests/server/scheduler/served.h"
#include "tests/support/soak.h"

namespace tessera::test {
namespace {

/// Racks n0 to n3 and n4 to n7, in a queue that preempts lower priorities. Evictions end by hand.
struct Contested : Served {
  explicit Contested(bool behind_actors, const std::string& profile = "default")
      : Served(behind_actors, "", profile) {
    acknowledges_evicts = false;
    for (const std::string& each : queue_yamls(32)) write(each);
    write(queue_yamls(32)[2],
          {.verb = api::Write::Verb::kPatch,
           .patch = R"({"spec":{"preemption":{"withinClusterQueue":"LowerPriority"}}})"});
    for (const std::string value : {"0", "1", "2"})
      write("{apiVersion: kueue.x-k8s.io/v1beta2, kind: WorkloadPriorityClass, metadata: {name: p" +
            value + "}, value: " + value + "}");
    for (int i = 0; i < 8; ++i) write(node_yaml(i));
  }

  void add(const std::string& name, int pods, unsigned priority) {
    std::string yaml = job_yaml(name, pods);
    yaml.insert(yaml.find("kueue"),
                "kueue.x-k8s.io/priority-class: p" + std::to_string(priority) + ", ");
    now += 1'000'000'000;
    EXPECT_EQ(write(yaml), 200);
  }
  /// Acknowledges one of the effects `evict`. False: none is open.
  bool end_eviction(std::size_t which = 0) {
    std::erase_if(events,
                  [](const auto& each) { return each.what != server::LifeEvent::What::kEvict; });
    if (events.empty()) return false;
    const auto event = events.begin() + static_cast<std::ptrdiff_t>(which % events.size());
    scheduler->acknowledge(event->id, now);
    events.erase(event);
    settle();
    return true;
  }
  void expect_replay() const {
    server::Replay replay(make, {"", ""}, {});
    ASSERT_TRUE(replay.take(journal, false));
    EXPECT_EQ(replay.counts().differences, 0U);
  }
};

/// Gang "high" has begun to evict a and b from the first rack.
struct Preempting : testing::TestWithParam<bool>, Contested {
  Preempting() : Contested(GetParam()) {
    add("a", 2, 0);
    add("b", 1, 0);
    add("keeps", 4, 2);
    add("high", 4, 1);
  }
  void TearDown() override { expect_replay(); }
};

TEST(QueueUsage, KnowsTheLongestWaitWithinTheUnusedQuota) {
  Contested served(false);
  const auto waits_since = [&] {
    return server::queue_usage(served.catalogue->state(true), {})["q"].waits_within_quota_since;
  };
  served.add("first", 3, 0);
  served.add("second", 3, 0);
  served.add("above-quota", 3, 0);
  EXPECT_EQ(waits_since(), std::nullopt);
  served.add("lacks-a-rack", 2, 0);
  const std::int64_t since = served.now;
  served.add("later", 2, 0);
  EXPECT_EQ(waits_since(), since);
}

TEST(LoadTest, APreemptedTestGangHoldsItsNodesForItsGracePeriodAcrossRestarts) {
  Contested served(false);
  for (int i = 0; i < 4; ++i) {
    std::string node = node_yaml(i);
    served.write(node.insert(node.find("os: linux"), "tessera.dev/loadtest: r, "));
  }
  for (const std::string priority : {"0", "1"}) {
    std::string job = job_yaml("p" + priority, 4);
    job.insert(job.find("kueue"), "kueue.x-k8s.io/priority-class: p" + priority + ", ");
    served.write(job.insert(job.find("containers"),
                            "nodeSelector: {tessera.dev/loadtest: r}, "
                            "terminationGracePeriodSeconds: 7, "));
  }
  const std::int64_t end = served.now + 7'000'000'000;
  EXPECT_EQ(served.scheduler->next_deadline(), end);
  served.restart();
  served.take_snapshot();
  served.restart();
  served.now = end - 1;
  served.settle();
  EXPECT_EQ(served.nodes("job-p1"), "");
  served.now = end;
  served.settle();
  EXPECT_EQ(served.nodes("job-p1"), "n0 n1 n2 n3 ");
  served.expect_replay();
}

TEST_P(Preempting, RoomIsHeldAcrossRestartsUntilTheLastVictimIsGone) {
  EXPECT_EQ(gang("job-high")->reason, core::Reason::kPreempting);
  EXPECT_THAT(dump(), testing::HasSubstr("Preempted to accommodate default/job-high"));
  for (int victim = 0; victim < 2; ++victim) {
    restart();
    add("small" + std::to_string(victim), 1, 0);
    take_snapshot();
    restart();
    EXPECT_EQ(nodes("job-high") + nodes("job-small0") + nodes("job-small1"), "");
    EXPECT_TRUE(end_eviction());
  }
  EXPECT_EQ(nodes("job-high"), "n0 n1 n2 n3 ");
  EXPECT_FALSE(end_eviction());
  remove(job_yaml("high", 4));
  EXPECT_EQ(nodes("job-a") + nodes("job-b"), "n0 n1 n2 ");
}

TEST_P(Preempting, ThePromiseGoesWithThePreemptor) {
  add("small", 1, 0);
  remove(job_yaml("high", 4));
  EXPECT_EQ(nodes("job-small"), "n3 ");
}

TEST_P(Preempting, ThePreemptorTakesOtherRoomThatComesFree) {
  remove(job_yaml("keeps", 4));
  EXPECT_EQ(nodes("job-high"), "n4 n5 n6 n7 ");
}

TEST_P(Preempting, APromiseOfANodeThatIsGoneEnds) {
  remove(node_yaml(3));
  while (end_eviction()) {
  }
  EXPECT_EQ(nodes("job-high"), "");
  EXPECT_NE(nodes("job-a"), "");
}

INSTANTIATE_TEST_SUITE_P(Engines, Preempting, testing::Bool());

/// A Job of four pods, of which it needs one, fills the second rack.
struct Shrinking : testing::TestWithParam<bool>, Contested {
  Shrinking() : Contested(GetParam()) {
    add("keeps", 4, 2);
    std::string yaml =
        job_yaml("elastic", 4, ", annotations: {kai.scheduler/batch-min-member: '1'}");
    // Without Kueue's annotation it is read by KAI's rules, which have a minimum.
    const std::string_view annotation = "kueue.x-k8s.io/podset-required-topology";
    EXPECT_EQ(write(yaml.replace(yaml.find(annotation), annotation.size(), "note")), 200);
  }
  void TearDown() override { expect_replay(); }
  std::int64_t pods() { return gang("job-elastic")->admission->pods(); }
};

TEST_P(Shrinking, OnlyTheNeededPodsGoAndTheirRoomIsHeldUntilTheyAreGone) {
  add("high", 2, 1);
  EXPECT_EQ(pods(), 2);
  const server::LifeEvent told = events.back();
  ASSERT_TRUE(told.stops_pods());
  take_snapshot();
  restart();
  add("small", 1, 0);
  EXPECT_EQ(nodes("job-high") + nodes("job-small"), "");
  scheduler->acknowledge(told.id, now);
  settle();
  EXPECT_EQ(nodes("job-high") + nodes("job-small"), "n6 n7 ");
  remove(job_yaml("small", 1));
  remove(job_yaml("high", 2));
  EXPECT_EQ(pods(), 4);
  EXPECT_FALSE(end_eviction());
}

TEST_P(Shrinking, TheGangIsEvictedWholeIfItsSurplusIsNotEnough) {
  add("high", 4, 1);
  EXPECT_EQ(pods(), 4);
  EXPECT_TRUE(end_eviction());
  EXPECT_EQ(nodes("job-high"), "n4 n5 n6 n7 ");
}

INSTANTIATE_TEST_SUITE_P(Engines, Shrinking, testing::Bool());

/// Fails if a node is booked twice. Once `at_rest`, also if a gang waits for room that it could
/// have or take.
void audit(const Contested& served, const std::map<std::string, std::pair<int, unsigned>>& jobs,
           const std::set<int>& down, bool at_rest) {
  std::map<int, unsigned> priorities;  // by node
  for (const auto& [name, job] : jobs) {
    std::istringstream nodes(served.nodes("job-" + name));
    for (std::string node; nodes >> node;)
      EXPECT_TRUE(priorities.emplace(std::stoi(node.substr(1)), job.second).second) << node;
  }
  for (const auto& [name, job] : jobs) {
    if (!at_rest || !served.nodes("job-" + name).empty()) continue;
    EXPECT_EQ(served.gang("job-" + name)->promise, nullptr) << name;
    std::array<int, 2> room{};
    for (int node = 0; node < 8; ++node) {
      if (!down.contains(node) && (!priorities.contains(node) || priorities[node] < job.second))
        ++room.at(node < 4 ? 0 : 1);
    }
    EXPECT_LT(std::max(room[0], room[1]), job.first) << name;
  }
}

TEST(PreemptionStreams, NothingIsBookedTwiceAndEveryStreamComesToRest) {
  for (unsigned seed = 0; seed < soaked(300U, 60U) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    Contested served(seed % 8 == 0);
    std::map<std::string, std::pair<int, unsigned>> jobs;  // pods and priority
    std::set<int> down;
    for (int step = 0; step < 60; ++step) {
      const std::string name = "j" + std::to_string(random() % 12);
      const int node = static_cast<int>(random() % 8);
      if (const auto what = random() % 16; what < 4) {
        served.end_eviction(random());
      } else if (what == 4) {
        down.erase(node) > 0 ? served.write(node_yaml(node))
                             : (down.insert(node), served.remove(node_yaml(node)));
      } else if (what == 5) {
        if (node < 4) served.take_snapshot();
        served.restart();
      } else if (jobs.erase(name) > 0) {
        served.remove(job_yaml(name, 1));
      } else {
        jobs[name] = {1 + node % 4, random() % 3};
        served.add(name, jobs[name].first, jobs[name].second);
      }
      audit(served, jobs, down, false);
    }
    for (int ends = 0; served.end_eviction(random()); ++ends) ASSERT_LT(ends, 40);
    audit(served, jobs, down, true);
    served.expect_replay();
  }
}

}  // namespace
}  // namespace tessera::test
