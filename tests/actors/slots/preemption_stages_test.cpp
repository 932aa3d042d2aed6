// SPDX-License-Identifier: Apache-2.0
// Each row of the table has a case that fails without it.
#include "actors/slots/preemption_stages.h"

#include <gtest/gtest.h>

namespace tessera::core {
namespace {

using enum PreemptionStage;

struct StageCase {
  const char* name;
  PreemptionStage from;
  PreemptionCondition condition;
  PreemptionStage to;
  std::string_view cause = {};
};
class PreemptionRows : public testing::TestWithParam<StageCase> {};

TEST_P(PreemptionRows, LeadToTheirStage) {
  const PreemptionStep step = preemption_step(GetParam().from, GetParam().condition);
  EXPECT_EQ(step.stage, GetParam().to);
  EXPECT_EQ(step.cause.sentence, GetParam().cause);
  EXPECT_FALSE(step.cause.is_lasting);
}

constexpr std::string_view kBudget = "a disruption budget has changed";

INSTANTIATE_TEST_SUITE_P(
    All, PreemptionRows,
    testing::ValuesIn(std::vector<StageCase>{
        {"NothingInTheWay", kProposed, {}, kStoppingAll},
        {"ReadyAtTheDeadline", kProposed, {.is_overdue = true}, kStoppingAll},
        {"AListHasNoDeadline", kProposed, {.is_listing_pods = true, .is_overdue = true}, kOutdated},
        {"AListAfterTheCommit", kStoppingAll, {.is_listing_pods = true}, kStoppingAll},
        {"AfterAList", kOutdated, {}, kAborted, "the pods were listed again"},
        {"AfterAListAndAStop", kOutdated, {.has_begun = true}, kStoppingAll},
        {"OverBudget", kProposed, {.exceeds_budget = true}, kAborted, kBudget},
        {"OverBudgetLater", kStoppingGuarded, {.exceeds_budget = true}, kAborted, kBudget},
        {"NoPods", kProposed, {.lacks_pods = true}, kAborted, "it lacked the pods for the room"},
        {"GuardedGoFirst", kProposed, {.has_guarded_victim = true}, kStoppingGuarded},
        {"GuardedAreGone", kStoppingGuarded, {}, kStoppingAll},
        {"Blocked", kStoppingGuarded, {.has_guarded_victim = true, .is_blocked = true}, kPaused},
        {"BlockedNoLonger", kPaused, {.has_guarded_victim = true}, kStoppingGuarded},
    }),
    [](const auto& each) { return std::string(each.param.name); });

TEST(PreemptionWaits, EndAtTheDeadlineAndDoNotOutlastTheCommit) {
  const PreemptionCondition waits[] = {{.lacks_pods = true, .has_begun = true},
                                       {.is_recorded = false},
                                       {.awaits_admission = true},
                                       {.is_active = false},
                                       {.has_changed_node = true},
                                       {.awaits_other_eviction = true}};
  for (PreemptionCondition each : waits) {
    EXPECT_EQ(preemption_step(kProposed, each).stage, kProposed);
    each.is_overdue = true;
    const PreemptionStep step = preemption_step(kProposed, each);
    EXPECT_EQ(step.stage, kAborted);
    EXPECT_TRUE(step.cause.is_lasting) << step.cause.sentence;
    EXPECT_EQ(preemption_step(kStoppingGuarded, each).stage, kStoppingAll);
  }
}

}  // namespace
}  // namespace tessera::core
