// SPDX-License-Identifier: Apache-2.0
// Random stories mix preemption, fair sharing, backfill, patience, elastic gangs, node failures,
// displacement, resubmission, flavors and cohorts.
// The checks read only the log of events, and share no code with the engine.
#include <gtest/gtest.h>

#include <numeric>
#include <random>
#include <set>

#include "tests/server/scheduler/served_story.h"
#include "tests/support/soak.h"

namespace tessera::test {
namespace {

constexpr int kLongestGrace = 40, kLocalityWait = 120;

Story random_story(unsigned seed) {
  std::mt19937 bits(seed);
  const auto roll = [&](int least, int most) {
    return least + static_cast<int>(bits() % static_cast<unsigned>(most - least + 1));
  };
  const auto either = [&](const char* a, const char* b) {
    return std::string(roll(0, 1) == 0 ? a : b);
  };
  Story story{.jobs = {},
              .quotas = {roll(2, 6), roll(2, 4), roll(0, 4)},
              .nodes = 4 * roll(2, 3),
              .borrowing_limit = roll(4, 9),
              .is_kai = roll(0, 4) == 0,
              .shares_fairly = roll(0, 1) == 0};
  story.profile = "replacement: {maxWait: 100s}, batch: " + either("1", "256");
  story.profile +=
      ", backfill: {workWeight: 0, limitWeight: 0, noLimitDelay: 50s, maxOverrun: 50s, maxGuess: "
      "200s, enabled: " +
      either("true", "false");
  story.profile +=
      "}, preemption: {kaiActions: [Allocate, Reclaim, Preempt], restartTime: 20s, maxPatience: " +
      either("0s", "100s");
  story.profile += ", victims: " + either("LeastAtRisk", "Fewest") + "}";
  for (int at = 0; story.jobs.size() < 24; at += 10 * roll(0, 6)) {
    StoryJob job{at, roll(1, 4), 10 * roll(1, 30), roll(0, 9) / 3, roll(0, 2)};
    if (roll(0, 2) == 0) job.least = std::exchange(job.pods, job.pods + roll(1, 4));
    const int needs = job.least > 0 ? job.least : job.pods;
    if (story.is_kai && needs > story.quotas.at(static_cast<std::size_t>(job.queue)))
      job.priority %= 2;
    job.in_rack = job.least == 0 && !story.is_kai && roll(0, 1) == 0;
    job.limit = job.run * roll(0, 4) / 2;
    job.checkpoint = 20 * roll(0, 3);
    job.start = 10 * roll(0, 1);
    job.grace = 10 * roll(1, kLongestGrace / 10);
    job.is_urgent = roll(0, 5) == 0;
    job.recovers_from_memory = roll(0, 3) == 0;
    story.jobs.push_back(job);
  }
  for (int node = roll(0, 9), at = 0; node < story.nodes; node += roll(1, 4))
    story.failures.push_back({at += 10 * roll(1, 30), node, 10 * roll(1, 40)});
  return story;
}

void share_by_use(Story& story) {
  std::mt19937 bits(static_cast<unsigned>(story.jobs.back().at * 100 + story.jobs[0].run));
  story.fair_use =
      std::string("{usageHalfLifeTime: 5m, acrossQueues: ") + (bits() % 3 > 0 ? "true}" : "false}");
  story.weights = {1, 2, 3};
  if (bits() % 3 > 0) story.user_weights = {1, 2, 0};
  if (bits() % 4 == 0) story.policy += ", queueingStrategy: StrictFIFO";
  for (StoryJob& job : story.jobs) job.user = static_cast<int>(bits() % 3);
}

/// Half of the stories get several flavors, and each gets the nodes and the queue of a lab.
void add_flavors(Story& story) {
  story.is_kai = false;
  story.has_lab = true;
  story.has_flavors = story.jobs[0].run % 20 == 0;
  for (StoryJob& job : story.jobs) {
    if (story.has_flavors && job.least == 0) job.pods = std::min(job.pods, 4);
  }
  if (story.jobs[1].run % 30 != 0) share_by_use(story);
}

/// Large jobs run longer and all nodes fail, so that there is much to displace.
void protect_large_jobs(Story& story) {
  story.protected_nodes = 2 + story.jobs[0].run / 10 % 2;
  for (StoryJob& job : story.jobs) job.run *= job.pods > 2 ? 3 : 1;
  story.failures.clear();
  for (int node = 0; node < story.nodes; ++node) {
    const StoryJob& dice = story.jobs[static_cast<std::size_t>(node)];
    story.failures.push_back(
        {100 + 120 * (node * 5 % story.nodes), node, dice.run + 100, dice.in_rack});
  }
  std::sort(story.failures.begin(), story.failures.end(),
            [](const auto& a, const auto& b) { return a.at < b.at; });
  if (story.jobs[1].run % 30 == 0) share_by_use(story);
}

/// The large jobs of each queue form one run, and few nodes fail.
void chain_large_jobs(Story& story) {
  story.protected_nodes = 2;
  story.successor_window = 30 + story.jobs[0].run;
  story.profile.insert(story.profile.find("workWeight"), "maxDelay: 200s, ");
  for (StoryJob& job : story.jobs) job.chain = job.pods > 1 ? 1 : 0;
  if (story.jobs[1].run % 30 == 0) share_by_use(story);
}

/// The jobs that require no rack wait for one.
void prefer_racks(Story& story) {
  story.profile += ", localityWait: " + std::to_string(kLocalityWait) + "s";
  for (StoryJob& job : story.jobs)
    job.prefers_rack = job.least == 0 && !job.in_rack && !story.is_kai;
  if (story.jobs[1].run % 30 == 0) share_by_use(story);
}

/// The lab gets more Jobs than it can run at once.
void add_lab_jobs(Story& story) {
  const std::vector<StoryJob> others = story.jobs;
  for (std::size_t j = 0; j < others.size(); j += 3) {
    StoryJob job = others[j];
    job.queue = Story::kLab;
    job.at += 10;
    job.pods = std::min(job.pods, 4);
    job.least = std::min(job.least, job.pods);
    story.jobs.push_back(job);
  }
}

class StoryCheck {
 public:
  StoryCheck(const Story& story, StoryLog log)
      : story_(story), log_(std::move(log)), held_(story.jobs.size()) {
    SCOPED_TRACE(story.settings() + text_of(log_));
    std::size_t ended = 0;
    for (std::size_t i = 0; i < log_.size(); ++i) {
      const StoryEvent& event = log_[i];
      SCOPED_TRACE(text_of({event}) + "by " + std::to_string(event.by));
      held_[event.job] = event.nodes;
      if (event.what == "starts" && started_.insert(event.job).second) check_first_start(event);
      if (event.what == "loses") damaged_.insert(event.job);
      if (event.what == "starts") damaged_.erase(event.job);
      ended += event.what == "ends" ? 1U : 0U;
      if (i + 1 == log_.size() || log_[i + 1].at != event.at) check_holdings();
      if (event.what == "evicted" && event.by >= 0) check_preemption(event);
      if (testing::Test::HasFailure()) return;
    }
    EXPECT_EQ(ended, story.jobs.size());
  }

  int preemptions = 0, overtaken = 0, taken_by_waiter = 0, displacements = 0, new_victims = 0;

 private:
  bool is_protected(const StoryJob& job) const {
    return story_.protected_nodes > 0 &&
           (job.least > 0 ? job.least : job.pods) >= story_.protected_nodes;
  }

  bool may_displace(std::size_t gang, std::size_t victim) const {
    const StoryJob &x = story_.jobs[gang], &y = story_.jobs[victim];
    const bool is_guaranteed = story_.is_kai && y.priority >= 2;
    return is_protected(x) && !is_protected(y) && x.priority != 3 && x.priority >= y.priority &&
           !is_guaranteed;
  }

  /// Returns true if a node has failed under the job since it last started.
  bool has_lost_node(std::size_t job, int now) const {
    bool has_lost = false;
    std::vector<int> held;
    int since = 0;
    const auto note_failures_until = [&](int until) {
      for (const Story::Failure& each : story_.failures) {
        const bool hits = std::count(held.begin(), held.end(), each.node) > 0;
        has_lost = has_lost || (hits && each.at >= since && each.at <= until);
      }
    };
    for (const StoryEvent& each : log_) {
      if (each.job != job || each.at > now) continue;
      note_failures_until(each.at);
      if (each.what == "starts" && each.at < now) has_lost = false;
      held = each.nodes;
      since = each.at;
    }
    note_failures_until(now);
    return has_lost;
  }

  /// Returns true if a job of its run has ended in time, whose handover no other job has needed.
  bool takes_handover(std::size_t job, int now) {
    const StoryJob& own = story_.jobs[job];
    const auto least = [](const StoryJob& each) { return each.least > 0 ? each.least : each.pods; };
    for (const StoryEvent& each : log_) {
      const StoryJob& earlier = story_.jobs[each.job];
      const bool is_of_run =
          own.chain > 0 && earlier.chain == own.chain && earlier.queue == own.queue;
      const bool is_in_time = each.at <= now && own.at <= each.at + story_.successor_window;
      if (each.what == "ends" && is_of_run && is_in_time && least(own) <= least(earlier) &&
          takers_.try_emplace(each.job, job).first->second == job)
        return true;
    }
    return false;
  }

  void check_first_start(const StoryEvent& start) const {
    const StoryJob& job = story_.jobs[start.job];
    if (!job.prefers_rack || start.at >= job.at + kLocalityWait) return;
    for (const int node : start.nodes)
      EXPECT_EQ(node / 4, start.nodes[0] / 4) << "it has not waited";
  }

  void check_holdings() const {
    std::set<int> taken;
    std::map<std::pair<int, int>, std::ptrdiff_t> used;  // by queue and flavor
    std::map<int, std::ptrdiff_t> in_flavor;
    std::array<std::ptrdiff_t, 3> guaranteed{};
    for (std::size_t j = 0; j < held_.size(); ++j) {
      const StoryJob& job = story_.jobs[j];
      const auto pods = std::ssize(held_[j]);
      const auto queue = static_cast<std::size_t>(job.queue);
      for (const int node : held_[j]) {
        EXPECT_TRUE(taken.insert(node).second) << "two pods have node " << node;
        EXPECT_TRUE(!job.in_rack || node / 4 == held_[j][0] / 4) << "j" << j << " has two racks";
      }
      EXPECT_TRUE(pods == 0 || (pods <= job.pods && damaged_.contains(j)) ||
                  (pods <= job.pods && pods >= (job.least > 0 ? job.least : job.pods)));
      if (pods == 0) continue;
      const int flavor = story_.flavor_of(held_[j][0]);
      for (const int node : held_[j]) EXPECT_EQ(story_.flavor_of(node), flavor);
      EXPECT_EQ(flavor == Story::kLab, job.queue == Story::kLab);
      if (job.queue == Story::kLab) continue;
      in_flavor[flavor] += pods;
      EXPECT_LE((used[{job.queue, flavor}] += pods), story_.quotas[queue] + story_.borrowing_limit);
      EXPECT_LE(guaranteed.at(queue) += story_.is_kai && job.priority >= 2 ? pods : 0,
                story_.quotas[queue]);
    }
    for (const auto& [flavor, pods] : in_flavor)
      EXPECT_TRUE(story_.is_kai ||
                  pods <= std::accumulate(story_.quotas.begin(), story_.quotas.end(), 0));
  }

  /// The preemptor gets nodes within the longest grace period, unless a node fails, it stops
  /// running, or a gang that may evict it comes first.
  void check_preemption(const StoryEvent& eviction) {
    const auto by = static_cast<std::size_t>(eviction.by);
    const auto may_evict = [&](std::size_t a, std::size_t b) {
      const StoryJob &x = story_.jobs[a], &y = story_.jobs[b];
      const bool share_a_cohort = (x.queue == Story::kLab) == (y.queue == Story::kLab);
      return share_a_cohort && x.priority != 3 && (x.queue != y.queue || x.priority > y.priority);
    };
    if (eviction.is_displaced) {
      EXPECT_TRUE(may_displace(by, eviction.job) &&
                  (has_lost_node(by, eviction.at) || takes_handover(by, eviction.at)));
      ++displacements;
    } else {
      EXPECT_TRUE(may_evict(by, eviction.job));
    }
    const int end = eviction.at + kLongestGrace;
    const auto opens_slot = [&](const StoryEvent& each) {
      return each.what == "loses" && each.at == eviction.at;
    };
    // Open slots withdraw no admission, and they open only after a cycle has seen the failure.
    const bool cannot_withdraw =
        damaged_.contains(by) || std::any_of(log_.begin(), log_.end(), opens_slot);
    bool is_served = false, is_taken_by_waiter = false;
    bool is_overtaken =
        std::any_of(story_.failures.begin(), story_.failures.end(),
                    [&](const auto& each) { return each.at > eviction.at && each.at <= end; });
    for (const StoryEvent& each : log_) {
      if (each.at < eviction.at || each.at > end + kLongestGrace || opens_slot(each)) continue;
      const bool gains = each.what == "starts" || each.what == "grows";
      const bool is_later =
          story_.jobs[eviction.job].grace == 0 ? &each > &eviction : each.at > eviction.at;
      const bool is_new = gains && each.job == eviction.job && !is_later;
      EXPECT_TRUE(!is_new || cannot_withdraw) << "it was admitted in the instant of its eviction";
      new_victims += is_new ? 1 : 0;
      const bool gets_nodes = gains || (story_.repairs_as_cluster && each.what == "moves");
      is_served = is_served || (gets_nodes && each.job == by && is_later && each.at <= end);
      // A gang that takes the room either starts, or waits for further victims.
      const bool preempts = each.by >= 0 && is_later && each.at <= end;
      const std::size_t taker = preempts ? static_cast<std::size_t>(each.by) : each.job;
      const bool takes_room = (gains || preempts) && taker != eviction.job &&
                              (may_evict(taker, by) || may_displace(taker, by));
      const bool has_waited = story_.jobs[taker].at <= eviction.at;
      is_taken_by_waiter = is_taken_by_waiter || (takes_room && has_waited);
      is_overtaken = is_overtaken || (each.job == by && !gains) || (takes_room && !has_waited);
    }
    EXPECT_TRUE(is_served || is_overtaken || is_taken_by_waiter) << "it was evicted in vain";
    ++preemptions;
    if (!is_served) ++(is_overtaken ? overtaken : taken_by_waiter);
  }

  const Story& story_;
  const StoryLog log_;
  std::vector<std::vector<int>> held_;         // by job
  std::map<std::size_t, std::size_t> takers_;  // by predecessor
  std::set<std::size_t> started_;
  std::set<std::size_t> damaged_;  // These have had an open slot since they started.
};

/// TESSERA_FIRST_STORY repeats a seed.
void check_random_stories(unsigned seeds, const std::function<StoryLog(Story&)>& play,
                          unsigned from = 0) {
  const char* given = std::getenv("TESSERA_FIRST_STORY");
  const unsigned first = given == nullptr ? from : static_cast<unsigned>(std::stoul(given));
  seeds = std::getenv("TESSERA_SOAK") != nullptr ? 20 * seeds : soaked(seeds, seeds / 10);
  int preemptions = 0, overtaken = 0, taken_by_waiter = 0, displacements = 0, new_victims = 0,
      protecting = 0;
  for (unsigned seed = first; seed < first + seeds; ++seed) {
    SCOPED_TRACE(seed);
    Story story = random_story(seed);
    const StoryCheck check(story, play(story));
    if (testing::Test::HasFailure()) return;
    preemptions += check.preemptions;
    overtaken += check.overtaken;
    taken_by_waiter += check.taken_by_waiter;
    displacements += check.displacements;
    new_victims += check.new_victims;
    protecting += story.protected_nodes > 0 ? 1 : 0;
  }
  EXPECT_LE(new_victims, preemptions / 20);
  EXPECT_GE(displacements, protecting / 10);
  EXPECT_GT(preemptions, static_cast<int>(seeds));
  EXPECT_LT(overtaken, 5 + preemptions / 8);
  EXPECT_LT(taken_by_waiter, 5 + preemptions / 8);
}

TEST(AllFeatures, HoldTogetherInTheSimulator) {
  check_random_stories(400, [](const Story& story) {
    core::SimulationResult result;
    StoryLog log = story.simulate(&result);
    EXPECT_NEAR(result.account.total() * 3600, 4 * story.nodes * story.jobs.back().at, 0.001);
    return log;
  });
}

TEST(AllFeatures, HoldTogetherInAServerThatRestarts) {
  check_random_stories(60, [](const Story& story) { return serve_story(story, 20'000, 7); });
}

TEST(AllFeatures, HoldTogetherWithPastUse) {
  check_random_stories(300, [](Story& story) {
    share_by_use(story);
    return story.simulate();
  });
  check_random_stories(40, [](Story& story) {
    share_by_use(story);
    return serve_story(story, 20'000, 7);
  });
}

TEST(AllFeatures, HoldTogetherWithSeveralFlavorsAndCohorts) {
  check_random_stories(200, [](Story& story) {
    add_flavors(story);
    add_lab_jobs(story);
    return story.simulate();
  });
  check_random_stories(20, [](Story& story) {
    add_flavors(story);
    add_lab_jobs(story);
    return serve_story(story, 20'000, 7);
  });
}

TEST(AllFeatures, HoldTogetherWithDisplacement) {
  for (const bool as_cluster : {false, true}) {
    check_random_stories(150, [&](Story& story) {
      protect_large_jobs(story);
      story.repairs_as_cluster = as_cluster;
      return story.simulate();
    });
  }
  check_random_stories(20, [](Story& story) {
    protect_large_jobs(story);
    return serve_story(story, 40'000, 7);
  });
}

TEST(AllFeatures, HoldTogetherWithResubmission) {
  check_random_stories(200, [](Story& story) {
    chain_large_jobs(story);
    return story.simulate();
  });
  const auto serve = [](Story& story) {
    chain_large_jobs(story);
    return serve_story(story, 20'000, 7);
  };
  check_random_stories(50, serve, 50);  // The first 50 stories have too few displacements.
}

TEST(AllFeatures, HoldTogetherWithAWaitForRacks) {
  check_random_stories(300, [](Story& story) {
    prefer_racks(story);
    return story.simulate();
  });
  check_random_stories(30, [](Story& story) {
    prefer_racks(story);
    return serve_story(story, 20'000, 7);
  });
}

constexpr const char* kSpreads =
    "algorithm: {required: MostFreeCapacity, preferred: MostFreeCapacity, unconstrained: "
    "MostFreeCapacity}";

TEST(AllFeatures, HoldTogetherIfOneQueueHasItsOwnProfile) {
  const auto add_rule = [](Story& story) {
    prefer_racks(story);
    story.own_queues = "q1";
    story.own_profile = kSpreads;
  };
  check_random_stories(150, [&](Story& story) {
    add_rule(story);
    return story.simulate();
  });
  check_random_stories(30, [&](Story& story) {
    add_rule(story);
    return serve_story(story, 20'000, 7);
  });
}

/// Returns the events of the first `jobs` jobs by their time. The order within one instant does not
/// count.
std::set<std::pair<int, std::string>> decisions_in(const StoryLog& log, std::size_t jobs) {
  std::set<std::pair<int, std::string>> all;
  for (const StoryEvent& each : log) {
    if (each.job < jobs) all.emplace(each.at, text_of({each}) + testing::PrintToString(each.nodes));
  }
  return all;
}

TEST(AllFeatures, ARuleForEachQueueDecidesAsItsProfileDoesForAll) {
  int changed = 0;
  for (unsigned seed = 0; seed < soaked(600U, 60U); ++seed) {
    SCOPED_TRACE(seed);
    Story plain = random_story(seed);
    for (StoryJob& job : plain.jobs)
      job.prefers_rack = job.least == 0 && !job.in_rack && !plain.is_kai;
    Story by_rule = plain, for_all = plain;
    by_rule.own_queues = "q*";
    by_rule.own_profile = std::string(kSpreads) + ", localityWait: 50s";
    for_all.profile += ", " + by_rule.own_profile;
    const auto expected = decisions_in(for_all.simulate(), SIZE_MAX);
    EXPECT_EQ(decisions_in(by_rule.simulate(), SIZE_MAX), expected);
    changed += decisions_in(plain.simulate(), SIZE_MAX) == expected ? 0 : 1;
  }
  EXPECT_GT(changed, 30);
}

void expect_no_effect_of_the_lab(const Story& story) {
  Story with_lab = story;
  add_lab_jobs(with_lab);
  EXPECT_EQ(decisions_in(with_lab.simulate(), story.jobs.size()),
            decisions_in(story.simulate(), story.jobs.size()))
      << story.settings();
}

TEST(AllFeatures, JobsOfAnUnrelatedCohortDoNotLetAPreemptorEvictItsVictimAgain) {
  Story story = random_story(13);
  add_flavors(story);
  expect_no_effect_of_the_lab(story);
}

/// These stories have no preemption and no growth. Any event makes a preemptor search again, and
/// the turns of gangs that grow depend on where a plan ends.
Story story_without_evictions(unsigned seed) {
  Story story = random_story(seed);
  story.policy = "preemption: {}";
  for (StoryJob& job : story.jobs) {
    if (job.least > 0) job.pods = std::exchange(job.least, 0);
  }
  add_flavors(story);
  return story;
}

TEST(AllFeatures, HoldersThatTakeEachOthersPlaceComeToRest) {
  for (const unsigned seed : {613U, 1408U}) {
    SCOPED_TRACE(seed);
    Story story = story_without_evictions(seed);
    add_lab_jobs(story);
    EXPECT_EQ(StoryCheck(story, story.simulate()).preemptions, 0);
  }
}

/// Each plan finds the reservations anew, and the lab causes further plans. That changes nothing as
/// long as reservations depend neither on guessed ends nor on past use.
TEST(AllFeatures, JobsOfAnUnrelatedCohortChangeNoDecision) {
  for (unsigned seed = 0; seed < soaked(900U, 30U); ++seed) {
    SCOPED_TRACE(seed);
    Story story = story_without_evictions(seed);
    if (story.profile.find("enabled: true") != std::string::npos) {
      story.fair_use.clear();
      story.user_weights.clear();
      for (StoryJob& job : story.jobs) job.limit = std::max(job.limit, job.run + job.start);
    }
    expect_no_effect_of_the_lab(story);
  }
}

TEST(AllFeatures, JobsOfAnUnrelatedCohortRarelyChangeAReservationThatDependsOnTime) {
  unsigned stories = 0, changed = 0;
  for (unsigned seed = 0; seed < soaked(300U, 30U); ++seed) {
    Story story = story_without_evictions(seed);
    if (story.profile.find("enabled: true") == std::string::npos) continue;
    const std::size_t jobs = story.jobs.size();
    const auto alone = decisions_in(story.simulate(), jobs);
    add_lab_jobs(story);
    ++stories;
    changed += decisions_in(story.simulate(), jobs) == alone ? 0U : 1U;
  }
  EXPECT_LE(changed, 1 + stories / 25);
}

TEST(AllFeatures, HoldWhenAHolderWaitsBehindAGangThatGrows) {
  Story story = random_story(336);
  share_by_use(story);
  EXPECT_GT(StoryCheck(story, story.simulate()).preemptions, 0);
}

TEST(AllFeatures, HoldWhenAPatientOwnerIsBehindTheHeadOfAStrictQueue) {
  Story story = random_story(1813);
  share_by_use(story);
  EXPECT_NE(story.policy.find("StrictFIFO"), std::string::npos);
  const StoryCheck all_jobs_end(story, story.simulate());
}

TEST(AllFeatures, HoldTogetherWhenPodsEndAtOnce) {
  check_random_stories(100, [](Story& story) {
    for (StoryJob& job : story.jobs) job.grace = 0;
    return story.simulate();
  });
}

TEST(AllFeatures, HoldInRareStoriesWithRingsOfPoliciesAndNeedlessVictims) {
  for (const unsigned seed :
       {625U, 803U, 828U, 890U, 1837U, 1906U, 2443U, 2980U, 3496U, 4497U, 9064U}) {
    SCOPED_TRACE(seed);
    const Story story = random_story(seed);
    EXPECT_GT(StoryCheck(story, story.simulate()).preemptions, 0);
  }
}

TEST(AllFeatures, HoldWhenAGangThatHasLostANodeHasRoomToGrow) {
  Story displacing = random_story(459), with_flavors = random_story(1716);
  protect_large_jobs(displacing);
  add_flavors(with_flavors);
  add_lab_jobs(with_flavors);
  for (const Story& story : {displacing, with_flavors})
    EXPECT_GT(StoryCheck(story, story.simulate()).preemptions, 0);
}

TEST(AllFeatures, HoldWhenAReclaimWithdrawsAPreemptorThatWantsToGrow) {
  Story story = random_story(581);
  for (StoryJob& job : story.jobs) job.grace = 0;
  EXPECT_GT(StoryCheck(story, story.simulate()).preemptions, 0);
}

}  // namespace
}  // namespace tessera::test
