// SPDX-License-Identifier: Apache-2.0
// PodStopper: applies the table of stops to a gang that is being evicted or loses some pods, and
// says what is to be done. It writes nothing. The gang's Supervisor owns it.
#pragma once

#include "server/kubernetes/acting/directive.h"
#include "server/kubernetes/acting/preemptions.h"
#include "server/kubernetes/acting/slot_tracker.h"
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
    marks_ = {};
    stopped_at_ = 0;
    is_over_ = false;
  }
  StopState state(const core::WorkloadState& gang) const;
  /// Returns the order by which the gang keeps the pods that it was to lose.
  core::GangOrder cancellation(const core::WorkloadState& gang);

  /// Until this steady time the gang is no victim, because its last eviction was blocked.
  std::int64_t spared_until() const { return spared_until_; }

 private:
  std::optional<core::GangOrder> keep_used_slots(const core::WorkloadState& gang,
                                                 const std::vector<const Pod*>& pods);
  Directive stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                 core::StopCondition condition);
  core::GangStep step_for(const core::StopCondition& condition);

  const Leadership& shared_;
  const Mirror& mirror_;
  Calls& calls_;
  const WorkloadWriter& writer_;
  SlotTracker& slots_;
  core::GangProgress& progress_;
  WaitMarks marks_;
  std::int64_t stopped_at_ = 0, spared_until_ = 0;
  int blocked_evictions_ = 0;
  bool is_over_ = false;  // None of the pods that it sheds runs.
};

}  // namespace tessera::kubernetes
