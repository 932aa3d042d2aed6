// SPDX-License-Identifier: Apache-2.0
// Promises: the gangs that are being evicted, and those for which room is held.
//
// One owner: Cycle. A promised gang is in no queue. It has a turn before all others whenever room
// is freed or nodes change, until it starts or the planner says that its promise has lapsed.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/gangs/gang_table.h"
#include "actors/planner/evaluation/preemption_state.h"
#include "actors/queues/window.h"

namespace tessera::core {

class Promises {
 public:
  const PreemptionState& state() const { return *state_; }
  /// The state as it is now, which never changes.
  std::shared_ptr<const PreemptionState> share();

  bool has(GangId gang) const { return state_->promises.contains(gang); }
  bool is_for_growth(GangId gang) const {
    return has(gang) && state_->promises.at(gang).promise->grows && !is_for_repair(gang);
  }
  bool is_for_repair(GangId gang) const {
    return has(gang) && state_->promises.at(gang).promise->repairs;
  }
  void give(GangId gang, std::shared_ptr<const Workload> workload,
            std::shared_ptr<const Promise> promise);
  /// False: the gang had none.
  bool forget(GangId gang);

  /// `shed`: it loses only these pods.
  void note_eviction(GangId victim, GangId preemptor = kNoGang,
                     std::shared_ptr<const Admission> shed = nullptr);
  /// Notes the eviction that the status of an admitted gang tells of, or that it is protected.
  void adopt(const Admitted& held);
  void end_eviction(GangId victim);
  /// An eviction can be cancelled until it is confirmed. `before` is the victim as it was.
  void allow_cancelling(GangId victim, Gang before) { unconfirmed_[victim] = std::move(before); }
  void confirm_eviction(GangId victim) { unconfirmed_.erase(victim); }
  /// The gang was placed as if these siblings were gone, so they must not come back.
  void confirm_evicted_siblings(const Workload& gang);
  /// Notes a promise of this instant that only waits for the victims of others.
  void allow_overtaking(GangId gang) { followers_.insert(gang); }
  /// Such promises in the queue of a withdrawn gang lapse, unless they have a higher priority. That
  /// gang had its turn before them.
  void overtake_followers(const Gang& withdrawn, const GangTable& gangs);
  /// Makes the evictions and promises of the instant final.
  void confirm_instant() {
    unconfirmed_.clear();
    followers_.clear();
  }
  /// Ends one unconfirmed eviction that its preemptor no longer waits for, and returns the victim.
  std::optional<std::pair<GangId, Gang>> cancel_needless_eviction();
  /// Where evictions are only supposed, they end with their preemptor.
  void end_evictions_for(GangId preemptor);
  void note_history(GangId victim, GangId preemptor) { edit().history.emplace(victim, preemptor); }
  /// Without `preemption.hold`, an eviction enters the history only when it is the third by that
  /// preemptor of that victim in one instant. Otherwise gangs that end at once could evict each
  /// other without end, and time would never advance.
  void note_repeat(GangId victim, GangId preemptor);
  /// Forgets what note_repeat() has recorded.
  void end_instant();
  void forget_history();
  /// Its victims have left in vain, for example because another scheduler has taken their room.
  void note_lapse(GangId preemptor);
  /// Lets those preemptors evict the same victims again.
  void forget_lapses();

  /// Something has changed that may let a promised gang start.
  void wake() { due_ = true; }
  /// Appends the windows of the promised gangs that wait, in queue order, if they are due.
  void add_due(const GangTable& gangs, std::vector<Window>& windows);

 private:
  PreemptionState& edit();
  /// The promises that counted on its room lapse in their next turn, unless they can start.
  void stop_awaiting(const Workload& victim);
  void await_nobody(PreemptionState::Promised& gang);

  std::shared_ptr<PreemptionState> state_ = std::make_shared<PreemptionState>();
  std::map<std::pair<GangId, GangId>, int> repeats_;
  std::map<GangId, Gang> unconfirmed_;
  std::set<GangId> lapsed_, followers_;
  bool shared_ = false, due_ = false;
};

}  // namespace tessera::core
