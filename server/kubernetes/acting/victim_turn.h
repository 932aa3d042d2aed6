// SPDX-License-Identifier: Apache-2.0
// VictimTurn: when the first pod of a preempted gang may be stopped. A stop cannot be undone, so it
// waits while the preemption may still come to nothing:
//
// - The pods are being listed again. The scheduler has then chosen the victim on outdated pods, so
//   the eviction is cancelled after the list, and the preemptor searches again.
// - The preemptor's Gang does not show the promise yet, so a new leader would not hold the room.
//   Or the promise counts on an eviction for another gang, which is cancelled if that gang leaves.
//   This wait ends after kubernetes.bindTimeout, because the write may be denied for good, and two
//   promises may count on each other's victims.
// - A disruption budget may still refuse another victim of the same preemptor. If the budgets
//   have ceased to allow all of its victims together, the eviction is cancelled.
#pragma once

#include "server/kubernetes/acting/leadership.h"

namespace tessera::kubernetes {

class VictimTurn {
 public:
  /// Nobody wakes a victim that waits, so it asks again after this time.
  static constexpr std::int64_t kPause = 250 * kMillisecond;

  /// Call this for one eviction, as long as the gang has pods to stop.
  VictimStep next(const Leadership& shared, const core::WorkloadState& victim) {
    if (state_ == State::kBegun) return VictimStep::kStop;
    if (shared.sources.has_outdated_pods()) {
      state_ = State::kAwaitsList;
      return VictimStep::kWait;
    }
    if (state_ == State::kAwaitsList) return VictimStep::kCancel;
    const std::int64_t now = shared.runtime.now();
    if (!waits_until_) waits_until_ = now + shared.settings.bind_timeout;
    if (now < *waits_until_ && shared.is_promise_uncertain(victim)) return VictimStep::kWait;
    const VictimStep step = shared.follow_other_victims(victim);
    if (step != VictimStep::kStop) return step;
    state_ = shared.would_begin_in_vain(victim) ? State::kExceedsBudget : State::kBegun;
    return exceeds_budget() ? VictimStep::kCancel : VictimStep::kStop;
  }

  bool exceeds_budget() const { return state_ == State::kExceedsBudget; }

 private:
  enum class State : std::uint8_t { kNew, kAwaitsList, kExceedsBudget, kBegun };
  State state_ = State::kNew;
  std::optional<std::int64_t> waits_until_;  // This is a steady time.
};

}  // namespace tessera::kubernetes
