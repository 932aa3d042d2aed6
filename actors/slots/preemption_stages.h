// SPDX-License-Identifier: Apache-2.0
// The table that says when the victims of one preemption may stop (docs/internals/kubernetes.md).
// It is pure.
//
//   Proposed --commit--> StoppingGuarded --> StoppingAll
//       |                      |
//       +------- abort --------+
#pragma once

#include <cstdint>
#include <string_view>

namespace tessera::core {

/// A victim is guarded if a disruption budget can refuse its eviction.
enum class PreemptionStage : std::uint8_t {
  kProposed,
  kOutdated,  // It is proposed, and its victims were chosen while the pods were being listed.
  kStoppingGuarded,
  kStoppingAll,
  kPaused,  // An eviction was refused, and is tried again when the budgets allow all victims.
  kAborted,
};

inline bool is_committed(PreemptionStage stage) {
  using enum PreemptionStage;
  return stage == kStoppingGuarded || stage == kStoppingAll || stage == kPaused;
}

/// What is true of a preemption at one moment.
struct PreemptionCondition {
  bool is_listing_pods = false;
  bool is_overdue = false;  // It has been proposed for kubernetes.bindTimeout.

  bool is_recorded = true;        // The preemptor's Gang shows the promise.
  bool awaits_admission = false;  // A victim's queue borrows for a gang whose Gang lacks that.
  bool is_active = true;
  bool lacks_pods = false;
  bool has_changed_node = false;  // The scheduler has not heard of a change of a promised node.
  bool awaits_other_eviction = false;  // That eviction can still be cancelled.

  bool has_begun = false;  // The stop of some victim has begun.
  bool has_guarded_victim = false;
  bool exceeds_budget = false;  // The budgets do not allow the stops that have not begun.
  bool is_blocked = false;  // An eviction was refused, and the budgets do not allow all victims.
};

/// Why the evictions for a preemptor are cancelled.
struct AbortCause {
  std::string_view sentence = {};
  bool is_lasting = false;  // Another try would probably end in the same way.
};

struct PreemptionStep {
  PreemptionStage stage = PreemptionStage::kProposed;
  AbortCause cause = {};  // This is set with kAborted.
};

/// `stage` is not kAborted.
PreemptionStep preemption_step(PreemptionStage stage, const PreemptionCondition& preemption);

}  // namespace tessera::core
