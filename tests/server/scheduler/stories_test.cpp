// SPDX-License-Identifier: Apache-2.0
// Victims, patience, growth and reservations, each in the simulator and in a server that restarts.
#include <gmock/gmock.h>

#include "tests/server/scheduler/served_story.h"

namespace tessera::test {
namespace {

struct Stories : testing::TestWithParam<bool> {
  /// Returns the events of one kind in the first 2,000 seconds.
  static std::string events(const Story& story, const char* what) {
    constexpr int kEnd = 2000;
    StoryLog log = GetParam() ? serve_story(story, kEnd, 2) : story.simulate();
    std::erase_if(log, [](const StoryEvent& each) { return each.at > kEnd; });
    return text_of(log, what);
  }

  const std::string patient = "preemption: {maxPatience: 20m, restartTime: 100s}";
  const std::string kai = "preemption: {kaiActions: [Allocate, Reclaim, Preempt]}";
  const std::string reserving =
      "backfill: {enabled: true, limitWeight: 0, workWeight: 0, noLimitDelay: 0s, maxOverrun: "
      "100s, maxGuess: 1000s}";
};

TEST_P(Stories, TheVictimHasTheLowestPriorityAndThenTheLeastAtRisk) {
  Story story{{{.pods = 2, .checkpoint = 50}, {100, 2}, {.at = 200, .pods = 2, .priority = 2}}};
  EXPECT_EQ(events(story, "evicted"), "200 j0, ");
  story.jobs[0].checkpoint = 150;
  EXPECT_EQ(events(story, "evicted"), "200 j1, ");
  story.jobs[1].priority = 1;
  EXPECT_EQ(events(story, "evicted"), "200 j0, ");
  story.jobs[2].priority = 3;
  EXPECT_EQ(events(story, "evicted"), "");
}

TEST_P(Stories, APreemptorWaitsAsLongAsTheEvictionWouldCost) {
  Story story{{{.pods = 4, .checkpoint = 50}, {.at = 100, .pods = 2, .priority = 1}}, patient};
  EXPECT_EQ(events(story, "evicted"), "400 j0, ");  // 4 x (50 + 100) / 2
  story.jobs[0].checkpoint = 0;
  EXPECT_EQ(events(story, "evicted"), "500 j0, ");  // 4 x (100 + 100) / 2
  story.jobs[0].run = 450;
  EXPECT_EQ(events(story, ""), "0 starts j0, 450 ends j0, 450 starts j1, ");
  story.jobs[1].is_urgent = true;
  EXPECT_EQ(events(story, "evicted"), "100 j0, ");
}

TEST_P(Stories, AVictimThatStartedDuringTheWaitCostsNothing) {
  // j3 takes the nodes of j0. When j1 ends too, j2 has nobody left to wait for.
  const Story story{
      {{0, 2, 120}, {0, 2, 130}, {.at = 100, .pods = 4, .priority = 1}, {.at = 110, .pods = 2}},
      patient};
  EXPECT_EQ(events(story, "evicted"), "130 j3, ");
}

TEST_P(Stories, AnEvictedGangHasWaitedSinceItsEvictionBegan) {
  // j0 loses its node for good, and j1 takes the others. The node returns at 1000.
  const Story story{
      {{.pods = 4, .priority = 1}, {.at = 10, .pods = 3}}, patient, {99}, {{100, 0, 900}}};
  EXPECT_EQ(events(story, "evicted"), "700 j0, 1000 j1, ");
}

TEST_P(Stories, EachGangOfOneShapeHasItsOwnPatience) {
  // j2 is due before j1, and has 190 seconds of patience. That of j1 is 110 seconds.
  const Story story{{{.pods = 4},
                     {.at = 10, .pods = 4, .priority = 1, .limit = 9000},
                     {.at = 90, .pods = 4, .priority = 1, .limit = 5000}},
                    "extends: backfill, batch: 1, " + patient};
  EXPECT_EQ(events(story, "starts"), "0 j0, 150 j1, ");
}

TEST_P(Stories, ThePatienceOfAGangBehindOneOfItsShapeEndsInTime) {
  // j2 is due before j1, because its limit is shorter.
  const Story story{{{.pods = 4, .checkpoint = 50},
                     {.at = 100, .pods = 4, .priority = 1, .limit = 9000},
                     {.at = 200, .pods = 4, .priority = 1, .limit = 5000}},
                    "extends: backfill, batch: 1, " + patient};
  EXPECT_EQ(events(story, "starts"), "0 j0, 280 j1, ");
}

TEST_P(Stories, AHolderKeepsItsHostsForMaxWaitWhileOneIsBroken) {
  // j1 needs all four nodes, and waits for j0. The last node fails at 50.
  Story story{{{.run = 200, .limit = 200}, {.at = 10, .pods = 4}, {.at = 20, .pods = 2}},
              reserving + ", replacement: {maxWait: 100s}",
              {99},
              {{50, 3, 30}}};
  const auto starts = [&] { return text_of(story.simulate(), "starts").substr(0, 14); };
  EXPECT_EQ(starts(), "0 j0, 200 j1, ");
  story.failures[0].down = 500;
  EXPECT_EQ(starts(), "0 j0, 150 j2, ");
}

TEST_P(Stories, TheOwnerOfQuotaStartsBeforeABorrowerWhomItWouldEvict) {
  for (const std::string& profile : {patient, std::string("batch: 1")}) {
    const Story story{
        {{0, 4, 100}, {.at = 10, .pods = 4, .priority = 1, .queue = 1}, {20, 4}}, profile, {4, 0}};
    EXPECT_EQ(events(story, ""), "0 starts j0, 100 ends j0, 100 starts j2, ");
  }
}

TEST_P(Stories, ANewBorrowerGivesWayBeforeARunningOneIsEvicted) {
  for (const std::string& profile : {std::string(), patient, std::string("batch: 1")}) {
    const Story story{
        {{.queue = 1}, {.at = 100, .pods = 3, .priority = 1, .queue = 1}, {100}}, profile, {4, 0}};
    EXPECT_EQ(events(story, ""), "0 starts j0, 100 starts j2, ");
  }
}

TEST_P(Stories, AVictimIsSparedIfAWithdrawalMakesRoomForItsPreemptor) {
  // j1 borrows the free nodes, so j2 chooses j0. Then j3, which owns the quota, displaces j1.
  const Story story{{{.queue = 1},
                     {.at = 100, .pods = 3, .priority = 3, .queue = 1},
                     {.at = 100, .priority = 2, .queue = 1},
                     {.at = 100, .pods = 2}},
                    "",
                    {3, 1}};
  EXPECT_EQ(events(story, "evicted"), "");
  EXPECT_THAT(events(story, "starts"),
              testing::AnyOf("0 j0, 100 j2, 100 j3, ", "0 j0, 100 j3, 100 j2, "));
}

TEST_P(Stories, ABorrowerDoesNotGrowIntoRoomThatItsOwnerWaitsFor) {
  const Story story{
      {{0, 3, 100}, {.at = 10, .pods = 4, .priority = 1, .queue = 1, .least = 1}, {20, 3}},
      "",
      {3, 1}};
  EXPECT_EQ(events(story, ""), "0 starts j0, 10 starts j1, 100 ends j0, 100 starts j2, ");
}

TEST_P(Stories, AHigherPriorityTakesTheRoomThatWasHeldForALowerOne) {
  const Story story{{{0, 4}, {.at = 100, .pods = 4, .priority = 1}, {110, 4, 100, 2}}};
  EXPECT_EQ(events(story, "starts"), "0 j0, 130 j2, 230 j1, ");
}

TEST_P(Stories, GrowthEvictsAndItsRoomIsHeld) {
  const Story story{
      {{.pods = 3, .priority = 1, .queue = 1}, {.at = 10, .pods = 3, .least = 1}}, "", {4, 0}};
  EXPECT_EQ(events(story, "evicted"), "10 j0, ");
  EXPECT_EQ(events(story, "grows"), "40 j1, ");
}

TEST_P(Stories, GangsThatAreNotPreemptibleStayWithinTheirKaiQuota) {
  Story story{
      .jobs = {{.pods = 4, .priority = 2, .least = 1}, {.at = 10, .pods = 2, .queue = 1}, {20, 1}},
      .profile = kai,
      .quotas = {2, 2},
      .is_kai = true};
  EXPECT_EQ(events(story, "starts"), "0 j0, 10 j1, ");
  story.jobs = {{.pods = 4, .queue = 1}, {10, 2, 100, 2}, {20, 2, 100, 2}};
  EXPECT_EQ(events(story, "starts"), "0 j0, 40 j1, 140 j2, 240 j0, ");
}

TEST_P(Stories, AnElasticGangShrinksWhenNoNodeCanReplaceALostOne) {
  for (const int node : {0, 3}) {
    const Story story{.jobs = {{.pods = 4, .least = 2}}, .failures = {{100, node, 1500}}};
    EXPECT_EQ(events(story, "evicted"), "");
    EXPECT_THAT(events(story, ""), testing::EndsWith("moves j0, 1600 grows j0, "));
  }
}

TEST_P(Stories, AReservationWhoseStartRecedesGivesItsHostsBack) {
  Story story{{{0, 1}, {10, 4}, {20, 1}}, reserving};
  EXPECT_EQ(events(story, "starts"), "0 j0, 1000 j2, ");
  story.jobs[0].limit = 10;
  story.jobs[2].limit = 60;
  EXPECT_EQ(events(story, "starts"), "0 j0, 110 j2, ");
}

TEST_P(Stories, ABorrowersReservationDoesNotBindTheOwnerOfTheQuota) {
  // After a restart, the shares of KAI Queues would give j2 its turn before the holder.
  for (const bool is_kai : {false, !GetParam()}) {
    const Story story{
        .jobs = {{.queue = 1, .limit = 9000}, {.at = 10, .pods = 4, .queue = 1}, {20, 3}, {30, 2}},
        .profile = reserving + ", " + kai,
        .quotas = {2, 2},
        .is_kai = is_kai};
    EXPECT_EQ(events(story, "starts"), "0 j0, 30 j3, ");
  }
}

INSTANTIATE_TEST_SUITE_P(SimulatedAndServed, Stories, testing::Bool());

}  // namespace
}  // namespace tessera::test
