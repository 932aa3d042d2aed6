// SPDX-License-Identifier: Apache-2.0
// PodStopper: applies the table of stops to a gang that is being evicted or loses some pods, and
// says what is to be done. It writes nothing. The gang's Supervisor owns it.
#pragma once

#include "server/kubernetes/acting/directive.h"
#include "server/kubernetes/acting/slot_tracker.h"
#include "server/kubernetes/acting/victim_turn.h"
#include "server/kubernetes/acting/waits.h"
#include "server/kubernetes/acting/workload_writer.h"

namespace tessera::kubernetes {

class PodStopper {
 public:
  /// All arguments outlive this.
  PodStopper(const Leadership& shared, Calls& calls, const WorkloadWriter& writer,
             SlotTracker& slots, core::GangProgress& progress)
      : shared_(shared),
        mirror_(shared.mirror),
        calls_(calls),
        writer_(writer),
        slots_(slots),
        progress_(progress) {}

  /// The slots have just been reviewed.
  Directive shedding(const core::WorkloadState& gang);
  Directive evicting(const core::WorkloadState& gang);
  /// No pod is being stopped any more.
  void end_stop() {
    turn_ = {};
    marks_ = {};
    stopped_at_ = 0;
    has_inherited_preemption_ = false;
  }
  /// The Gang of an earlier leader says that a preemptor takes its pods, but not which.
  void inherit_preemption() { has_inherited_preemption_ = true; }
  bool is_victim(const core::WorkloadState& gang) const {
    return gang.evicting ? gang.eviction == core::EvictionReason::kPreempted
                         : gang.shed && (gang.preempted || has_inherited_preemption_);
  }

  bool has_begun() const { return progress_.since(core::Wait::kStop) != 0; }
  /// Returns true if the stop of the pods that it loses can no longer be refused.
  bool has_stopped() const { return stopped_at_ != 0; }
  /// Until this steady time the gang is no victim, because its last eviction was blocked.
  std::int64_t spared_until() const { return spared_until_; }

 private:
  std::optional<core::GangOrder> keep_used_slots(const core::WorkloadState& gang,
                                                 const std::vector<const Pod*>& pods);
  Directive cancellation(const core::WorkloadState& gang, bool was_blocked);
  VictimStep step_of_victim(const core::WorkloadState& gang, const core::StopCondition& condition);
  Directive stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                 core::StopCondition condition);
  core::GangStep step_for(const core::StopCondition& condition);

  const Leadership& shared_;
  const Mirror& mirror_;
  Calls& calls_;
  const WorkloadWriter& writer_;
  SlotTracker& slots_;
  core::GangProgress& progress_;
  VictimTurn turn_;
  WaitMarks marks_;
  std::int64_t stopped_at_ = 0, spared_until_ = 0;
  int blocked_evictions_ = 0;
  bool has_inherited_preemption_ = false;
};

}  // namespace tessera::kubernetes
