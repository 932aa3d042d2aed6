// SPDX-License-Identifier: Apache-2.0
// The statistics and the race of `tune`, on figures that the tests make up.
#include "app/simulate/tune/race.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <random>
#include <set>

#include "app/simulate/tune/space.h"
#include "tests/app/run_tessera.h"

namespace tessera::app {
namespace {

const Metric kLargeWait{&core::Waits::p95, 2};

Figures made_up(double wait_seconds, double use = 0.8) {
  Figures out{{}, use, 0};
  out.waits[2] = out.total_waits[2] = {.gangs = 1, .p95 = std::llround(wait_seconds * 1e9)};
  return out;
}

TEST(Paired, TheIntervalIsStudentsOnLogarithmsOfShiftedWaits) {
  // With 900 s added, the ratios are 1/2, 1/4 and 1/8: mean -2 ln 2, deviation ln 2.
  const std::vector<Figures> ours = {made_up(3100), made_up(1100), made_up(100), {}},
                             base(4, made_up(7100));
  const Paired paired = pair_up(kLargeWait, ours, base);
  EXPECT_EQ(paired.samples, 3u);
  EXPECT_NEAR(paired.change(), -0.75, 1e-9);
  EXPECT_NEAR(paired.margin.value(), 4.302653 * std::log(2) / std::sqrt(3), 1e-5);
  EXPECT_EQ(paired.verdict_text(), "noise (could show 459.5 %)");
}

TEST(Paired, AVerdictNeedsThreeSamplesOnOneSide) {
  const std::vector<Figures> low = {made_up(100, 0.70), made_up(110, 0.71), made_up(90, 0.72)},
                             high(3, made_up(5000));
  EXPECT_EQ(pair_up(kLargeWait, low, high).verdict, Verdict::kBetter);
  EXPECT_EQ(pair_up(kLargeWait, high, low).verdict, Verdict::kWorse);
  EXPECT_EQ(pair_up({}, low, high).verdict, Verdict::kWorse);
  EXPECT_EQ(pair_up({}, low, high).change_text(), "-9.0 points [-11.5, -6.5]");
  EXPECT_EQ(pair_up(kLargeWait, low, low).verdict, Verdict::kNoise);
  const Paired two = pair_up(kLargeWait, std::span(low).first(2), std::span(high).first(2));
  EXPECT_EQ(two.verdict, Verdict::kNoise);
  EXPECT_FALSE(two.margin);
}

TEST(Paired, AProfileThatStrandsGangsIsWorseHoweverShortItsWaits) {
  std::vector<Figures> ours(3, made_up(0));
  ours[1].left_waiting = 1;
  EXPECT_EQ(pair_up(kLargeWait, ours, std::vector(3, made_up(5000))).verdict, Verdict::kWorse);
}

/// Candidates differ in `batch`, which is their number from 1. The baseline has 256.
struct MadeUpRace {
  explicit MadeUpRace(std::int64_t candidates) {
    for (std::int64_t i = 1; i <= candidates; ++i) plan.candidates.emplace_back().batch = i;
    std::vector<Error> errors;
    plan.objective = read_objective("", errors);
  }

  RaceResult run(const std::function<Figures(std::int64_t number, std::size_t sample)>& figures) {
    ports.simulate = [&](const std::vector<Cell>& cells,
                         std::size_t) -> std::optional<std::vector<Figures>> {
      std::vector<Figures> out;
      for (const Cell& cell : cells) {
        EXPECT_TRUE(simulated.emplace(cell.profile->batch, cell.sample).second);
        out.push_back(figures(cell.profile->batch, cell.sample));
      }
      return simulated.size() > most ? std::nullopt : std::optional(out);
    };
    return race(plan, ports);
  }

  RacePlan plan{{}};
  RacePorts ports;
  std::set<std::pair<std::int64_t, std::size_t>> simulated;
  std::size_t most = SIZE_MAX;
};

TEST(Race, OnlyTheWinnerAndTheBaselineSeeHeldBackSamples) {
  MadeUpRace made(3);
  const RaceResult result = made.run([](std::int64_t number, std::size_t sample) {
    return made_up((number == 2 ? 1000 : 9000) + 10.0 * static_cast<double>(sample));
  });
  ASSERT_TRUE(result.recommended());
  EXPECT_EQ(result.candidates[0].profile->batch, 2);
  EXPECT_EQ(result.held_back->objective.samples, 6u);
  EXPECT_EQ(made.simulated.size(), 12u + 12u + 3u + 3u);  // the two losers drop out after three
}

TEST(Race, PatienceIsSimulatedOnlyIfAQueueMayPreempt) {
  RacePlan plan{{}, std::vector<config::Profile>(4)};
  plan.candidates[0].max_patience = plan.candidates[2].max_patience = 1;
  plan.candidates[1].backfill = plan.candidates[2].backfill = true;
  plan.candidates[3].protected_gpus = 8;
  EXPECT_EQ(all_cells(plan).size(), 5 * plan.samples);
  plan.may_preempt = false;
  EXPECT_EQ(all_cells(plan).size(), 3 * plan.samples);
  EXPECT_EQ(plan.first_alike(plan.candidates[0]), &plan.baseline);
  EXPECT_EQ(plan.first_alike(plan.candidates[2]), &plan.candidates[1]);
}

TEST(Race, AGainOnlyOnTheTrainingSamplesIsNotRecommended) {
  MadeUpRace made(2);
  const RaceResult result = made.run([](std::int64_t number, std::size_t sample) {
    return made_up(number == 1 && sample < 6 ? 0 : 9000);
  });
  EXPECT_EQ(result.candidates[0].objective.verdict, Verdict::kBetter);
  EXPECT_FALSE(result.recommended());
}

TEST(Race, AmongEqualProfilesLuckIsRarelyRecommended) {
  int recommended = 0;
  for (unsigned seed = 1; seed <= 400; ++seed) {
    std::mt19937 random(seed);
    std::lognormal_distribution<> wait(10, 0.4);
    recommended += MadeUpRace(24)
                       .run([&](std::int64_t, std::size_t) { return made_up(wait(random)); })
                       .recommended();
  }
  EXPECT_LE(recommended, 20);  // 2.5 % are expected
}

TEST(Race, AConstraintHoldsOnBothKindsOfSamples) {
  const auto figures = [](std::size_t cheap_from) {
    return [=](std::int64_t number, std::size_t sample) {
      return number == 1 ? made_up(0, sample >= cheap_from ? 0.78 : 0.79)
                         : made_up(number == 2 ? 4000 : 9000);
    };
  };
  MadeUpRace always(2), later(2), alone(1);
  EXPECT_EQ(always.run(figures(0)).candidates[0].profile->batch, 2);
  const RaceResult late = later.run(figures(6));
  EXPECT_THAT(late.held_back.value().broken,
              testing::ElementsAre("GPU use under load >= baseline-1.5%"));
  EXPECT_FALSE(late.recommended());
  EXPECT_FALSE(alone.run(figures(0)).has_best);
}

TEST(Race, ALeaderThatBreaksAConstraintLaterDropsNobody) {
  MadeUpRace made(2);
  const RaceResult result = made.run([](std::int64_t number, std::size_t sample) {
    return number == 1 ? made_up(0, sample < 4 ? 0.8 : 0.5) : made_up(number == 2 ? 4000 : 9000);
  });
  ASSERT_TRUE(result.recommended());
  EXPECT_EQ(result.candidates[0].profile->batch, 2);
  EXPECT_EQ(result.candidates[0].objective.samples, 6U);
}

TEST(Race, ThePeerRunsOnlyOnTheHeldBackSamplesAndCannotWin) {
  MadeUpRace made(1);
  made.plan.peer.emplace().batch = 7;
  const RaceResult result = made.run([](std::int64_t number, std::size_t sample) {
    EXPECT_TRUE(number != 7 || sample >= 6);
    return made_up(number == 7 ? 100 : number == 1 ? 1100 : 3100);
  });
  EXPECT_EQ(result.candidates.size(), 1U);
  EXPECT_NEAR(result.baseline_to_peer.value().change(), 3, 1e-9);
  EXPECT_NEAR(result.best_to_peer.value().change(), 1, 1e-9);
}

TEST(Race, OfEqualsTheOneWithTheFewestChangesWins) {
  MadeUpRace made(2);
  made.plan.candidates[0].index_max_keys = 1;
  EXPECT_EQ(
      made.run([](std::int64_t, std::size_t) { return made_up(5); }).candidates[0].profile->batch,
      2);
}

TEST(Race, ATimeLimitLeavesRoomForTheVerdictAndAnInterruptionGivesNone) {
  const auto equal = [](std::int64_t, std::size_t) { return made_up(5); };
  MadeUpRace timed(100), cut(100);
  timed.ports.affords = [&](std::size_t more) { return timed.simulated.size() + more <= 60; };
  const RaceResult result = timed.run(equal);
  EXPECT_EQ(result.candidates.size(), 7u);
  EXPECT_EQ(timed.simulated.size(), 60u);
  EXPECT_TRUE(result.held_back);
  cut.most = 10;
  const RaceResult stopped = cut.run(equal);
  EXPECT_TRUE(stopped.interrupted);
  EXPECT_EQ(stopped.candidates.size(), 2u);
  EXPECT_FALSE(stopped.held_back);
}

TEST(Objective, EachFormOfBoundMeansWhatItSays) {
  const app_test::Scratch scratch;
  const std::vector<Figures> ours(3, made_up(2100, 0.78)),
      base(3, made_up(1100, 0.8));  // a ratio of 1.5
  const std::string wait = "metric: waitSeconds, percentile: 95, where: {gpus: '>64'}, ",
                    use = "metric: gpuUseLoaded, ";
  const std::pair<std::string, bool> cases[] = {
      {wait + "max: baseline*1.6", true},  {wait + "max: baseline + 40%", false},
      {wait + "max: baseline", false},     {wait + "max: 36m", true},
      {wait + "max: 2000", false},         {use + "min: baseline-2.1%", true},
      {use + "min: baseline-1.9%", false}, {use + "min: baseline*0.97", true},
      {use + "min: 79%", false},           {use + "min: 0.77", true}};
  for (const auto& [bound, holds] : cases) {
    std::vector<Error> errors;
    const Objective read = read_objective(
        scratch.file("o.yaml", "maximise: {metric: gpuUseLoaded}\nsubjectTo: [{" + bound + "}]"),
        errors);
    ASSERT_TRUE(errors.empty()) << errors[0].text();
    EXPECT_EQ(read.constraints.at(0).holds(pair_up(read.constraints[0].metric, ours, base)), holds)
        << bound;
  }
}

TEST(Space, IsDrawnWithoutRepeatsAndWholeIfItIsSmall) {
  const app_test::Scratch scratch;
  const config::Settings settings = config::built_in_settings();
  std::vector<Error> errors;
  const Space space = read_space(
      scratch.file("s.yaml",
                   "profiles:\n- {batch: {min: 1, max: 10, step: 3}, algorithm: {required: "
                   "[BestFit, BestFit, MostFreeCapacity]}}\n- {extends: kueue}"),
      settings, settings.profiles[0], errors);
  ASSERT_TRUE(errors.empty()) << errors[0].text();
  const auto drawn = [&](std::size_t most, std::uint64_t seed) {
    std::set<std::pair<std::int64_t, config::Algorithm>> points;
    for (const config::Profile& each : draw_candidates(space, settings, most, seed))
      points.emplace(each.batch, each.required);
    return points;
  };
  EXPECT_EQ(drawn(100, 1).size(), 9u);
  EXPECT_EQ(drawn(4, 1).size(), 4u);
  EXPECT_EQ(drawn(4, 1), drawn(4, 1));
  EXPECT_NE(drawn(4, 1), drawn(4, 2));
  EXPECT_EQ(draw_candidates(space, settings, 1, 1)[0].name, "kueue-0.19");
}

TEST(Space, TheDefaultHasTheKeysThatTheSchemaMarks) {
  std::vector<std::string> keys;
  const Space space = default_space(config::built_in_settings(), {});
  for (const Grid& grid : space) {
    for (const Grid::Axis& axis : grid.axes) keys.push_back(axis.field->path);
  }
  EXPECT_THAT(keys, testing::ElementsAre(
                        "algorithm.required", "algorithm.preferred", "algorithm.unconstrained",
                        "algorithm.trees", "localityWait", "balancedPlacement",
                        "backfill.limitWeight", "backfill.workWeight", "backfill.largeGpus",
                        "backfill.headStart", "backfill.noLimitDelay"));
}

TEST(Space, TheDefaultVariesBackfillBesideABaselineThatCannotHaveIt) {
  const config::Settings settings = config::built_in_settings();
  const auto drawn = draw_candidates(default_space(settings, *settings.find_profile("kueue-0.19")),
                                     settings, 24, 1);
  EXPECT_GT(
      std::count_if(drawn.begin(), drawn.end(), [](const auto& each) { return each.backfill; }), 8);
}

}  // namespace
}  // namespace tessera::app
