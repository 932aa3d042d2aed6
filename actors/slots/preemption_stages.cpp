// SPDX-License-Identifier: Apache-2.0
#include "actors/slots/preemption_stages.h"

#include <array>

namespace tessera::core {

PreemptionStep preemption_step(PreemptionStage stage, const PreemptionCondition& preemption) {
  using enum PreemptionStage;
  struct Row {
    bool applies;
    PreemptionStep step;
  };
  const bool is_open = !is_committed(stage);
  // After the first stop, an abort would waste that victim's work, so the others wait instead.
  const bool is_free_to_abort = is_open && !preemption.has_begun;
  const auto waits = [&](bool applies, std::string_view sentence) -> Row {
    return {is_open && applies, preemption.is_overdue ? PreemptionStep{kAborted, {sentence, true}}
                                                      : PreemptionStep{kProposed}};
  };
  constexpr std::string_view kLacksPods = "it lacked the pods for the room";
  const auto table = std::to_array<Row>({
      {is_open && preemption.is_listing_pods, {kOutdated}},
      {is_free_to_abort && stage == kOutdated, {kAborted, {"the pods were listed again"}}},
      {preemption.exceeds_budget, {kAborted, {"a disruption budget has changed"}}},
      {is_free_to_abort && preemption.lacks_pods, {kAborted, {kLacksPods}}},
      waits(preemption.lacks_pods, kLacksPods),
      waits(!preemption.is_recorded, "its Gang did not show the promised room in time"),
      waits(preemption.awaits_admission, "a Gang of the borrowing queue was not written in time"),
      waits(!preemption.is_active, "it was being deactivated or deleted"),
      waits(preemption.has_changed_node, "the promised nodes kept changing"),
      waits(preemption.awaits_other_eviction, "another gang in its way did not stop in time"),
      {preemption.is_blocked, {kPaused}},
      {preemption.has_guarded_victim, {kStoppingGuarded}},
  });
  for (const Row& row : table) {
    if (row.applies) return row.step;
  }
  return {kStoppingAll};
}

}  // namespace tessera::core
