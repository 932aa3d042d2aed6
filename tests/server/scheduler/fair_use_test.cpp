// SPDX-License-Identifier: Apache-2.0
// The order by past use, its reservations, and its ledger in a server.
#include <gmock/gmock.h>

#include <cmath>
#include <nlohmann/json.hpp>
#include <random>

#include "server/views/survey.h"
#include "tests/server/scheduler/served.h"
#include "tests/server/scheduler/served_story.h"
#include "tests/support/engine_story.h"

namespace tessera::test {
namespace {

constexpr const char* kAcrossQueues =
    "{usageHalfLifeTime: 10m, usageSamplingInterval: 1m, acrossQueues: true}";

std::vector<int> start_times(const Story& story, const StoryLog& log) {
  std::vector<int> times(story.jobs.size(), -1);
  for (const StoryEvent& each : log) {
    if (each.what == "starts") times[each.job] = each.at;
  }
  return times;
}
std::vector<int> start_times(const Story& story) { return start_times(story, story.simulate()); }

/// The weights are primes, so that only unused accounts have equal scores.
Story story_of_teams(unsigned seed) {
  std::mt19937 bits(seed);
  const auto below = [&](unsigned bound) { return static_cast<int>(bits() % bound); };
  Story story{.jobs = {},
              .profile = seed % 2 == 0 ? "batch: 1" : "batch: 256",
              .quotas = {99, 99, 99},
              .nodes = 8,
              .fair_use = kAcrossQueues,
              .weights = {11, 17, 29},
              .user_weights = {13, 31, 0},
              .policy = seed % 3 == 0 ? "queueingStrategy: StrictFIFO" : "preemption: {}"};
  for (int at = 10; story.jobs.size() < 30; at += 10 + 10 * below(3)) {
    const int run = 10 + 10 * below(20);
    story.jobs.push_back({.at = at,
                          .pods = 1 + below(6),
                          .run = run,
                          .priority = below(2),
                          .queue = seed % 3 == 0 ? 0 : below(3),
                          .limit = run + 10 * below(9),
                          .user = below(3)});
  }
  return story;
}

/// Plays such a story with real numbers, and computes each score anew from all earlier runs.
class TeamsOracle {
 public:
  explicit TeamsOracle(const Story& story) : story_(story), starts_(story.jobs.size(), -1) {}

  std::vector<int> play() {
    for (; std::count(starts_.begin(), starts_.end(), -1) > 0; now_ += 10) {
      int free = story_.nodes;
      bool has_event = false;
      for (std::size_t j = 0; j < starts_.size(); ++j) {
        const int end = starts_[j] < 0 ? -1 : starts_[j] + job(j).run;
        free -= end > now_ ? job(j).pods : 0;
        has_event = has_event || end == now_ || job(j).at == now_;
      }
      if (has_event) admit(free);
    }
    return starts_;
  }

 private:
  const StoryJob& job(std::size_t j) const { return story_.jobs[j]; }

  double score(const StoryJob& own, bool of_user) const {
    const auto left = [&](int time) { return std::exp2((time - now_ - 60) / 600.0); };
    double use = 0;
    for (std::size_t j = 0; j < starts_.size(); ++j) {
      if (starts_[j] < 0 || job(j).queue != own.queue || (of_user && job(j).user != own.user))
        continue;
      const int end = starts_[j] + job(j).run;
      use += job(j).pods * ((end > now_ ? 1 : left(end)) - left(starts_[j]));
    }
    const int weight = of_user ? story_.user_weights.at(static_cast<std::size_t>(own.user))
                               : story_.weights.at(static_cast<std::size_t>(own.queue));
    return weight == 0 ? HUGE_VAL : use / weight;
  }

  void admit(int free) {
    std::set<std::size_t> waiting;
    for (std::size_t j = 0; j < starts_.size(); ++j) {
      if (starts_[j] < 0 && job(j).at <= now_) waiting.insert(j);
    }
    using Rank = std::tuple<double, int, std::size_t>;
    while (!waiting.empty()) {
      std::map<int, std::set<Rank>> by_queue;
      for (const std::size_t j : waiting)
        by_queue[job(j).queue].emplace(score(job(j), true), -job(j).priority, j);
      std::set<Rank> heads;
      for (const auto& [queue, ranks] : by_queue) {
        const std::size_t j = std::get<2>(*ranks.begin());
        heads.emplace(score(job(j), false), -job(j).priority, j);
      }
      const std::size_t next = std::get<2>(*heads.begin());
      waiting.erase(next);
      if (job(next).pods > free && story_.policy.ends_with("StrictFIFO")) return;
      if (job(next).pods > free) continue;
      starts_[next] = now_;
      free -= job(next).pods;
    }
  }

  const Story& story_;
  std::vector<int> starts_;
  int now_ = 0;
};

TEST(FairUse, OrdersAsAnIndependentModel) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    const Story story = story_of_teams(seed);
    ASSERT_EQ(start_times(story), TeamsOracle(story).play()) << seed;
  }
}

TEST(FairUse, RestartsChangeNeitherTheOrderNorTheHolders) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    Story story = story_of_teams(seed);
    story.profile += ", extends: backfill";
    ASSERT_EQ(start_times(story, serve_story(story, 20'000, 5)), start_times(story)) << seed;
  }
}

using testing::ElementsAre;

/// j1 reserves all four nodes, and j2 of another queue would still run at that start.
Story holder_and_rival(bool is_kai) {
  return {.jobs = {{.at = 0, .run = 500, .queue = 1, .limit = 500},
                   {.at = 10, .pods = 4, .run = 100, .limit = 100},
                   {.at = 20, .run = 900, .queue = 1, .limit = 900}},
          .profile =
              "extends: backfill, backfill: {largeGpus: 8}, preemption: {kaiActions: [Allocate, "
              "Reclaim]}",
          .quotas = {0, 0, 4},
          .is_kai = is_kai,
          .shares_fairly = true};
}

TEST(FairShares, AReservationDoesNotBindAGangThatWouldEvictItsHolder) {
  for (const bool is_kai : {false, true})
    EXPECT_THAT(start_times(holder_and_rival(is_kai)), ElementsAre(0, 920, 20));
}

TEST(FairShares, ABoundGangDoesNotPassTheHolder) {
  for (const bool is_kai : {false, true}) {
    Story story = holder_and_rival(is_kai);
    story.profile =
        "extends: backfill, backfill: {largeGpus: 8}, preemption: {kaiActions: [Allocate]}";
    story.policy = "preemption: {}";
    story.nodes = story.quotas[2] = 5;
    story.jobs.insert(story.jobs.begin(), {.run = 2000, .limit = 2000});
    EXPECT_THAT(start_times(story), ElementsAre(0, 0, 500, 600));
    EXPECT_THAT(start_times(story, serve_story(story, 700, 3)), ElementsAre(0, 0, 500, 600));
  }
}

TEST(FairUse, OnlyOwnQuotaLetsAnotherQueuePassOrEvictTheHolder) {
  for (const bool is_kai : {false, true}) {
    Story story = holder_and_rival(is_kai);
    story.fair_use = kAcrossQueues;
    story.jobs[2].priority = 1;
    EXPECT_THAT(start_times(story), ElementsAre(0, 500, 600));
    story.jobs[2].queue = 2;
    EXPECT_THAT(start_times(story), ElementsAre(0, 920, 20));
  }
}

TEST(FairUse, AHigherPriorityOfTheSameAccountReplacesTheHolder) {
  Story story = holder_and_rival(false);
  story.fair_use = kAcrossQueues;
  story.policy = "preemption: {}";
  story.jobs[2] = {.at = 20, .pods = 4, .run = 10, .limit = 10};
  EXPECT_THAT(start_times(story), ElementsAre(0, 500, 600));
  story.jobs[2].priority = 1;
  EXPECT_THAT(start_times(story), ElementsAre(0, 510, 500));
}

TEST(FairUse, PriorityOrdersLocalQueuesOnlyIfItCouldPreemptAndNotInKueuesRounds) {
  Story story{.jobs = {{.pods = 4, .run = 100, .priority = 1},
                       {.at = 10, .pods = 4, .run = 100, .priority = 3},
                       {.at = 20, .pods = 4, .run = 100, .user = 1}},
              .fair_use = "{}",
              .user_weights = {1, 1}};
  EXPECT_THAT(start_times(story), ElementsAre(0, 100, 200));
  story.profile = "rounds: Kueue";
  EXPECT_THAT(start_times(story), ElementsAre(0, 200, 100));
  story.profile = "";
  story.policy = "preemption: {}";
  EXPECT_THAT(start_times(story), ElementsAre(0, 200, 100));
}

struct ServedUse : testing::Test, Served {
  ServedUse()
      : Served(false,
               "admissionFairSharing: {usageHalfLifeTime: 1h, resourceWeights: {cpu: 0.5}}\n") {
    write(story.cluster());
  }

  void pass_hours(int hours) { now += config::kNanosPerSecond * 3600 * hours; }
  core::UseEntry entry(const std::string& queue) const {
    const auto ledger = catalogue->use();
    return ledger->at(
        ledger->entries().at({core::AccountName::Kind::kLocalQueue, "default/" + queue}), now);
  }
  void reload(const std::string& settings) {
    setup.configuration = "apiVersion: tessera.dev/v1alpha1\nkind: Configuration\n" + settings;
    restart();
  }

  const Story story{.jobs = {{.pods = 4}, {.pods = 4}, {.pods = 4, .user = 1}},
                    .user_weights = {1, 3}};
};

TEST_F(ServedUse, AnExplanationNamesTheShareAndWhoGoesFirst) {
  for (std::size_t j = 0; j < 3; ++j) write(story.job(j));
  pass_hours(1);
  server::Survey survey(catalogue->state(true), now);
  EXPECT_THAT(
      survey.explain("default/job-j1", false, now).value(),
      testing::HasSubstr("had 100 % of the recent use, with 20 % of the weight. default/q101 goes "
                         "first, because it has less recent use for its weight.\n"));
  const auto told = nlohmann::json::parse(survey.explain("default/job-j1", true, now).value());
  EXPECT_EQ(told["position"], 2);
  EXPECT_EQ(told["fairUse"]["recentUse"], 8);
}

TEST_F(ServedUse, AChangedSettingAppliesFromThenOn) {
  write(story.job(0));
  pass_hours(1);
  reload("admissionFairSharing: {usageHalfLifeTime: 2h}");
  pass_hours(2);
  EXPECT_EQ(entry("q100").use, 12 * core::kUseUnit);
  reload("");
  pass_hours(2);
  EXPECT_TRUE(catalogue->use()->entries().empty());
  take_snapshot();
  reload("admissionFairSharing: {usageHalfLifeTime: 2h}");
  EXPECT_EQ(entry("q100").use, 6 * core::kUseUnit);
  EXPECT_EQ(entry("q100").gpu_seconds, 16 * 3 * 3600);
}

TEST_F(ServedUse, AQueueStartsFromKueuesRecordAndKeepsItForTenHalfLivesAfterItsDeletion) {
  const std::string queue =
      "{apiVersion: kueue.x-k8s.io/v1beta2, kind: LocalQueue, metadata: {name: old}, spec: "
      "{clusterQueue: q0}";
  write(queue +
            ", status: {fairSharing: {admissionFairSharingStatus: {lastUpdate: "
            "'2027-01-15T07:00:00Z', consumedResources: {cpu: 9, memory: 1Ti, nvidia.com/gpu: "
            "3500m}}}}}",
        {.facts = true});
  EXPECT_EQ(entry("old").use, 4 * core::kUseUnit);
  for (const auto& [hours, use] : {std::pair(2, 1), {11, 0}}) {
    remove(queue + "}");
    pass_hours(hours);
    write(queue + "}");
    EXPECT_EQ(entry("old").use, use * core::kUseUnit);
  }
}

TEST(LargeWeights, BytesOfMemoryCountInFullThroughARestart) {
  Served served(false,
                "admissionFairSharing: {usageHalfLifeTime: 1h, resourceWeights: {memory: 1}}\n");
  std::vector<std::string> objects = queue_yamls(99);
  const auto replace = [](std::string text, const std::string& old, const std::string& added) {
    return text.insert(text.rfind(old), added);
  };
  objects[2] = replace(replace(objects[2], "cpu, nvidia", "memory, "), "{name: cpu",
                       "{name: memory, nominalQuota: 1Pi}, ");
  objects.push_back(replace(node_yaml(0), "nvidia.com/gpu:", "memory: 2Ti, "));
  objects.push_back(job_yaml("small", 1));
  for (const std::string& each : objects) ASSERT_EQ(served.write(each), 200) << each;
  const auto use_after_an_hour = [&] {
    served.now += 3'600'000'000'000;
    return core::shares_at(*served.catalogue->use(), served.now).at(0).recent_use;
  };
  EXPECT_NEAR(use_after_an_hour(), 2, 1e-6);
  served.remove(job_yaml("small", 1));
  served.write(replace(job_yaml("large", 1), "nvidia.com/gpu: 4", "memory: 1Ti, "));
  served.restart();
  EXPECT_NEAR(use_after_an_hour(), std::ldexp(1, 39) + 3, 1e-2);
}

}  // namespace
}  // namespace tessera::test
