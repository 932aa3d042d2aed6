// SPDX-License-Identifier: Apache-2.0
// Each row of the three tables has a named case, which checks its deadline from both sides.
#include "actors/slots/deadlines.h"

#include <gtest/gtest.h>

#include <string>

namespace tessera::core {
namespace {

constexpr std::int64_t kOneSecond = 1'000'000'000, kBegin = 1000 * kOneSecond;
constexpr WaitLimits kWaitLimits{60 * kOneSecond, 600 * kOneSecond, false, 300 * kOneSecond};
constexpr const char* kLostNode = "NodeFailures: one of its nodes is lost and cannot be replaced";

std::string end_of(const NextStep& next) {
  return next.end ? eviction_name(next.end->reason) + ": " + std::string(next.end->sentence) : "";
}

template <class Condition>
struct RowCase {
  const char* name = "";
  Condition gang;
  std::int64_t seconds = 0;  // The row is due this long after the condition began.
  GangStep step = GangStep::kGoOn;
  const char* end = "";
  WaitLimits limits = kWaitLimits;
  bool ran = false;
};
constexpr auto kCaseName = [](const auto& each) { return std::string(each.param.name); };

using WithdrawalCase = RowCase<WithdrawalCondition>;
class WithdrawalRows : public testing::TestWithParam<WithdrawalCase> {};

TEST_P(WithdrawalRows, ApplyAtOnce) {
  const NextStep next = withdrawal_step(GetParam().gang);
  EXPECT_EQ(next.step, GetParam().step);
  EXPECT_EQ(end_of(next), GetParam().end);
  EXPECT_EQ(next.due, INT64_MAX);
}

std::vector<WithdrawalCase> withdrawal_cases() {
  using enum GangStep;
  return {
      {"Nothing", {}},
      {"Suspended", {.was_suspended = true}, 0, kEvict, "Withdrawn: its job was suspended"},
      {"ResumedWithoutGate",
       {.was_resumed_without_gate = true},
       0,
       kGiveBack,
       "Withdrawn: its job was resumed without Tessera's gate"},
      {"OtherScheduler",
       {.has_other_scheduler = true},
       0,
       kHandOver,
       "Withdrawn: another scheduler has its pods"},
      {"Denied", {.is_denied = true}, 0, kGiveBack, "Withdrawn: it cannot start"},
      {"ScaledFromZero",
       {.was_scaled_from_zero = true},
       0,
       kEvict,
       "Withdrawn: it was scaled up from zero, so it is queued again"},
      {"LostRoom",
       {.has_lost_room = true},
       0,
       kBackOff,
       "Withdrawn: pods of another scheduler did not yield"},
      {"DeadPod",
       {.is_dead_pod = true},
       0,
       kHandOver,
       "NodeFailures: its pod is left on a dead node"},
      {"TheFirstRowDecides",
       {.was_suspended = true, .is_denied = true},
       0,
       kEvict,
       "Withdrawn: its job was suspended"},
  };
}
INSTANTIATE_TEST_SUITE_P(Deadlines, WithdrawalRows, testing::ValuesIn(withdrawal_cases()),
                         kCaseName);

using WaitCase = RowCase<GangCondition>;
class WaitRows : public testing::TestWithParam<WaitCase> {};

TEST_P(WaitRows, AreDueAtTheirDeadline) {
  const WaitCase& row = GetParam();
  GangProgress progress{.ran = row.ran};
  const auto at = [&](std::int64_t now) { return next_step(row.gang, row.limits, now, progress); };
  const std::int64_t due = kBegin + row.seconds * kOneSecond;
  if (row.seconds > 0) {
    EXPECT_EQ(at(kBegin).due, due);
    EXPECT_EQ(at(due - 1).step, GangStep::kGoOn);
  }
  const NextStep next = at(due);
  EXPECT_EQ(next.step, row.step);
  EXPECT_EQ(end_of(next), row.end);
  if (row.step == GangStep::kGoOn) {
    EXPECT_EQ(next.due, INT64_MAX);
  }
}

constexpr GangCondition kDamaged{
    .runs = true, .lacks_slots = true, .tried_moving = true, .lost_node = true};

GangCondition damaged_with(bool GangCondition::*flag, bool value = true) {
  GangCondition gang = kDamaged;
  gang.*flag = value;
  return gang;
}

std::vector<WaitCase> slot_cases() {
  using enum GangStep;
  const WaitLimits evicts{kWaitLimits.bind_timeout, kWaitLimits.max_wait, true,
                          kWaitLimits.restart_time};
  const WaitLimits endless{kWaitLimits.bind_timeout, 0, false, kWaitLimits.restart_time};
  return {
      {"Whole", {.runs = true}},
      {"StrandedOnABrokenNode", damaged_with(&GangCondition::runs, false), 0, kPlaceAnew,
       kLostNode},
      {"StrandedOnHealthyNodes",
       {.lacks_slots = true, .tried_moving = true},
       0,
       kPlaceAnew,
       "Withdrawn: its pods cannot use its nodes"},
      {"NotStrandedWhileAPodMayRun",
       {.may_run = true, .lacks_slots = true, .tried_moving = true},
       600,
       kEvict,
       kLostNode},
      {"NodeIsGoneForGood", damaged_with(&GangCondition::lost_for_good), 3, kEvict, kLostNode},
      {"OldPodsMayLetItMoveWhole",
       {.runs = true,
        .has_terminating_pods = true,
        .lacks_slots = true,
        .tried_moving = true,
        .lost_for_good = true},
       600,
       kEvict,
       kLostNode},
      {"BackoffPausesTheWaitForSlots",
       {.runs = true,
        .lacks_slots = true,
        .tried_moving = true,
        .backoff = 80 * kOneSecond,
        .awaits_controller = true},
       680,
       kEvict,
       kLostNode},
      {"ProfileEvictsOnFailure", kDamaged, 3, kEvict, kLostNode, evicts},
      {"DegradedNodeIsNotHopeless", damaged_with(&GangCondition::is_only_degraded), 600, kEvict,
       kLostNode, evicts},
      {"PreemptorIsNotHopeless", damaged_with(&GangCondition::will_preempt), 600, kEvict, kLostNode,
       evicts},
      {"NodeStaysBroken", kDamaged, 600, kEvict, kLostNode},
      {"NoLimitOfWaiting", kDamaged, 0, kGoOn, "", endless},
      {"PlannerHasNotTried", damaged_with(&GangCondition::tried_moving, false)},
      {"ServiceKeepsItsPods", damaged_with(&GangCondition::keeps_pods)},
      {"VictimsAreEnding", damaged_with(&GangCondition::awaits_victims)},
      {"ControlPlaneIsSuspect", damaged_with(&GangCondition::most_nodes_unready)},
  };
}
INSTANTIATE_TEST_SUITE_P(Slots, WaitRows, testing::ValuesIn(slot_cases()), kCaseName);

std::vector<WaitCase> member_cases() {
  using enum GangStep;
  const char* const lost_members = "Withdrawn: it has had fewer pods than its minimum for too long";
  return {
      {"MembersAreGone",
       {.runs = true, .lacks_members = true, .tried_moving = true},
       600,
       kEvict,
       lost_members},
      {"GroupHasItsOwnGracePeriod",
       {.runs = true, .lacks_members = true, .grace_period = 20 * kOneSecond, .tried_moving = true},
       20,
       kEvict,
       lost_members},
      {"RestartLacksNodes",
       {.restarts = true, .lacks_slots = true, .tried_moving = true},
       300,
       kEvict,
       kLostNode},
  };
}
INSTANTIATE_TEST_SUITE_P(Members, WaitRows, testing::ValuesIn(member_cases()), kCaseName);

std::vector<WaitCase> pod_cases() {
  using enum GangStep;
  const char* const missing = "BindTimeout: its controller has not created the pods that it needs";
  return {
      {"RestartLacksPods",
       {.restarts = true, .lacks_pods = true},
       300,
       kBackOff,
       "BindTimeout: its restarts have taken too long, and it has no pods"},
      {"BackoffPausesARestart",
       {.restarts = true,
        .lacks_pods = true,
        .backoff = 80 * kOneSecond,
        .awaits_controller = true},
       380,
       kBackOff,
       "BindTimeout: its restarts have taken too long, and it has no pods"},
      {"BackoffKeepsIdleSlots",
       {.runs = true,
        .has_idle_slots = true,
        .backoff = 80 * kOneSecond,
        .awaits_controller = true},
       140,
       kFreeIdleSlots},
      {"DeadPodHoldsUpTheRestart",
       {.restarts = true, .lacks_pods = true, .in_repair = true, .has_stuck_pod = true},
       300,
       kEvict,
       "NodeFailures: it has lost a node, and its controller creates no pods"},
      {"RestartAwaitsItsOldPods",
       {.restarts = true, .has_terminating_pods = true, .lacks_pods = true}},
      {"GroupMayBeScaledAway",
       {.restarts = true, .may_be_scaled_away = true, .lacks_pods = true},
       60,
       kBackOff,
       missing},
      {"BrokenGroup",
       {.runs = true, .has_idle_slots = true, .has_broken_group = true},
       600,
       kStopBrokenGroups},
      {"IdleSlots", {.runs = true, .has_idle_slots = true}, 60, kFreeIdleSlots},
      {"FirstPodsAreMissing", {.lacks_pods = true}, 60, kBackOff, missing},
  };
}
INSTANTIATE_TEST_SUITE_P(Pods, WaitRows, testing::ValuesIn(pod_cases()), kCaseName);

std::vector<WaitCase> release_cases() {
  using enum GangStep;
  const char* const never_bound = "BindTimeout: a pod did not reach its node in time";
  const GangCondition unbound_job{.runs = true, .has_unbound = true, .can_suspend = true};
  return {
      {"UnboundOnABrokenNode",
       {.runs = true, .has_unbound = true, .unbound_on_broken_node = true},
       0,
       kRecall},
      {"RecallWouldFailTheJob",
       {.runs = true,
        .has_unbound = true,
        .unbound_on_broken_node = true,
        .can_suspend = true,
        .recall_fails_job = true},
       60,
       kBackOff,
       never_bound,
       kWaitLimits,
       true},
      {"UnboundAtTheStart", unbound_job, 60, kBackOff, never_bound},
      {"UnboundAfterTheGangRan", unbound_job, 60, kRecall, "", kWaitLimits, true},
      {"UnboundWithoutSuspension", {.runs = true, .has_unbound = true}, 60, kRecall},
      {"AddedPodsEvictNothing",
       {.runs = true,
        .has_unbound = true,
        .can_suspend = true,
        .recall_fails_job = true,
        .has_added_pods = true}},
      {"PastTheTimeLimit",
       {.is_past_time_limit = true, .runs = true},
       0,
       kDeactivate,
       "Deactivated: it has run longer than its max-exec-time-seconds, or its deadline at "
       "admission"},
  };
}
INSTANTIATE_TEST_SUITE_P(Releases, WaitRows, testing::ValuesIn(release_cases()), kCaseName);

using StopCase = RowCase<StopCondition>;
class StopRows : public testing::TestWithParam<StopCase> {};

TEST_P(StopRows, AreDueAtTheirDeadline) {
  const StopCase& row = GetParam();
  GangProgress progress;
  const auto at = [&](std::int64_t now) { return stop_step(row.gang, row.limits, now, progress); };
  const std::int64_t due = kBegin + row.seconds * kOneSecond;
  if (row.seconds > 0) {
    at(kBegin);
    EXPECT_NE(at(due - 1).step, row.step);
    EXPECT_EQ(at(due - 1).due, due);
  }
  EXPECT_EQ(at(due).step, row.step);
  EXPECT_FALSE(at(due).end);
}

std::vector<StopCase> stop_cases() {
  using enum GangStep;
  return {
      {"NoPodRuns", {.stop_is_needed = false}},
      {"NoLongerNeeded", {.stops = true, .stop_is_needed = false}, 0, kCancel},
      {"BudgetMustYield",
       {.stops = true, .stop_is_blocked = true, .may_delete_pods = true},
       60,
       kDeletePods},
      {"Blocked", {.stops = true, .stop_is_blocked = true}, 60, kCancel},
      {"BlockedAfterSuspension",
       {.stops = true, .can_suspend = true, .stop_is_blocked = true},
       120,
       kCancel},
      {"SuspensionHasNoEffect", {.stops = true, .can_suspend = true}, 60, kUseEvictionApi},
      {"CannotBeSuspended", {.stops = true}, 0, kUseEvictionApi},
  };
}
INSTANTIATE_TEST_SUITE_P(Deadlines, StopRows, testing::ValuesIn(stop_cases()), kCaseName);

TEST(Deadlines, BackoffsUseNoTimeForRestartsButHaveALimitOfTheirOwn) {
  const GangCondition backs_off{
      .restarts = true, .lacks_pods = true, .backoff = 200 * kOneSecond, .awaits_controller = true};
  GangProgress progress;
  std::int64_t now = kBegin;
  for (int crashes = 0; crashes < 2; ++crashes) {
    next_step(backs_off, kWaitLimits, now, progress);
    now += backs_off.backoff;
    EXPECT_EQ(next_step(backs_off, kWaitLimits, now, progress).step, GangStep::kGoOn);
    next_step({.runs = true, .backoff = backs_off.backoff}, kWaitLimits, now, progress);
  }
  EXPECT_EQ(progress.restart_time, 0);
  EXPECT_EQ(progress.backoff_time, 400 * kOneSecond);
  EXPECT_EQ(next_step(backs_off, kWaitLimits, now, progress).due, now + 3 * kOneSecond);
  EXPECT_EQ(next_step(backs_off, kWaitLimits, now + 3 * kOneSecond, progress).step,
            GangStep::kBackOff);
}

TEST(Deadlines, AFurtherFailureBeginsTheBackoffAnew) {
  GangCondition gang{
      .restarts = true, .lacks_pods = true, .backoff = 80 * kOneSecond, .awaits_controller = true};
  GangProgress progress;
  next_step(gang, kWaitLimits, kBegin, progress);
  gang.has_failed_again = true;
  EXPECT_EQ(next_step(gang, kWaitLimits, kBegin + 50 * kOneSecond, progress).due,
            kBegin + (50 + 80 + 300) * kOneSecond);
}

TEST(Deadlines, ARequestedStopIsNeverCancelled) {
  const StopCondition gang{.stops = true, .stop_is_blocked = true, .stop_is_requested = true};
  GangProgress progress;
  stop_step(gang, kWaitLimits, kBegin, progress);
  EXPECT_EQ(stop_step(gang, kWaitLimits, 1000 * kBegin, progress).step, GangStep::kUseEvictionApi);
}

TEST(Deadlines, AStopAndTheOtherWaitsEndEachOther) {
  GangProgress progress;
  next_step(damaged_with(&GangCondition::has_unbound), kWaitLimits, kBegin, progress);
  ASSERT_EQ(progress.since(Wait::kSlots), kBegin);
  stop_step({.stops = true}, kWaitLimits, kBegin + 1, progress);
  GangProgress stopping;
  stopping.since(Wait::kStop) = kBegin + 1;
  EXPECT_EQ(progress, stopping);
  next_step({.runs = true}, kWaitLimits, kBegin + 2, progress);
  EXPECT_EQ(progress, GangProgress());
}

TEST(Deadlines, LosingEmptySlotsDoesNotRenewTheWaitForTheFirstPods) {
  GangProgress progress;
  next_step({.lacks_pods = true}, kWaitLimits, kBegin, progress);
  stop_step({}, kWaitLimits, kBegin + 1, progress);
  EXPECT_EQ(next_step({.lacks_pods = true}, kWaitLimits, kBegin + 2, progress).due,
            kBegin + kWaitLimits.bind_timeout);
}

class RestartTimes : public testing::Test {
 protected:
  NextStep spend(const GangCondition& gang, std::int64_t seconds) {
    const NextStep next = next_step(gang, kWaitLimits, now_, progress_);
    now_ += seconds * kOneSecond;
    return next;
  }
  /// Returns the seconds that the restart could have taken.
  std::int64_t restart(std::int64_t seconds, std::int64_t then_runs) {
    const std::int64_t begin = now_;
    const NextStep next = spend({.restarts = true, .lacks_pods = true}, seconds);
    spend({.runs = true}, then_runs);
    return (next.due - begin) / kOneSecond;
  }

  GangProgress progress_;
  std::int64_t now_ = kBegin;
};

TEST_F(RestartTimes, AddUp) {
  EXPECT_EQ(restart(100, 299), 300);
  EXPECT_EQ(restart(70, 299), 200);
  EXPECT_EQ(restart(20, 299), 130);
  EXPECT_EQ(restart(20, 299), 110);
}

TEST_F(RestartTimes, AreForgottenAfterALongRun) {
  restart(100, 300);
  EXPECT_EQ(restart(100, 1), 300);
}

TEST(Deadlines, EachReasonOfAnEvictionHasItsSentence) {
  using enum EvictionReason;
  EXPECT_EQ(eviction_sentence(kPreempted), "evicted for another gang");
  EXPECT_EQ(eviction_sentence(kDeactivated), "the gang is not active");
  EXPECT_EQ(eviction_sentence(kPodsReadyTimeout), "its pods were not ready in time");
  EXPECT_EQ(eviction_sentence(kClusterQueueStopped), "its queue is drained");
  EXPECT_EQ(eviction_sentence(kLocalQueueStopped), "its queue is drained");
  EXPECT_EQ(eviction_sentence(kNodeFailures), "one of its nodes is lost and cannot be replaced");
  for (const EvictionReason other : {kRequested, kBindTimeout, kWithdrawn})
    EXPECT_EQ(eviction_sentence(other), "its admission cannot be carried out");
}

}  // namespace
}  // namespace tessera::core
