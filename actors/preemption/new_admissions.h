// SPDX-License-Identifier: Apache-2.0
// NewAdmissions: what the plans of the present instant have admitted.
//
// Nobody outside the engine knows of these admissions yet. A preemptor therefore withdraws them,
// and need not wait for pods to end (docs/internals/preemption.md). The planner owns this.
//
// Open slots withdraw nothing. They have their turn first, so only a preemptor that starts in its
// promised room can be admitted and then evicted by them at once.
#pragma once

#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include "model/preemption.h"

namespace tessera::core {

class NewAdmissions {
 public:
  /// Forgets the admissions. `promised` has the keys of the gangs for which room is still held.
  void begin_instant(const std::set<std::string>& promised);
  /// `promise` is null unless room was held for the admission.
  void note(const Admitted& admitted, const Promise* promise);
  /// Notes whom `gang` evicts, and that it takes the room of the admissions that it withdraws.
  void note(GangId gang, const Workload& workload, const Preemption& preemption);
  void forget(GangId gang) {
    by_gang_.erase(gang);
    grown_.erase(gang);
  }
  bool empty() const { return by_gang_.empty() && preemptors_.empty(); }
  /// Returns true if the gang held nothing before this instant.
  bool has_admitted(GangId gang) const;
  /// Returns the pods that a running gang has got in this instant, or null.
  std::shared_ptr<const Admission> growth_of(GangId gang) const;
  bool has_growth() const { return !grown_.empty(); }
  /// Returns true if the victim loses only such pods.
  bool loses_only_growth(const Victim& victim) const;
  /// Returns true if the gang has just received the room of its victims.
  bool has_evicted_for(GangId gang) const { return preemptors_.contains(gang); }
  bool has_evictions() const { return !preemptors_.empty(); }
  /// Returns true if the gang has just received the room of this victim.
  bool succeeds(GangId gang, const Workload& victim) const;
  /// Returns true if `gang` has just taken the room of a preemptor, and `asker` could not have
  /// taken it directly: it is the victim, or is in the preemptor's queue without a higher priority.
  bool would_close_ring(GangId gang, const Workload& asker, const std::string& queue) const;
  /// Returns true if one of these two holds for any gang.
  bool bars_any_from(const Workload& asker, const std::string& queue) const;
  /// Turns the new part of each victim into a withdrawal. What is older remains a victim.
  void withdraw(Preemption& preemption) const;

 private:
  struct Served {
    std::string queue;
    std::int64_t priority = 0;
    std::set<std::string> victims;
  };

  std::unordered_map<GangId, Withdrawal> by_gang_;
  std::set<GangId> grown_;  // These have a Withdrawal::growth.
  std::unordered_map<GangId, Served> preemptors_;
  /// For each gang, these are the preemptors whose room it has taken, directly or through others.
  std::unordered_map<GangId, std::set<GangId>> overtaken_;
  /// By key, the victims of each gang for which room is held. Its promise also names the victims of
  /// others that it waits for. After a restart, they all count as its own.
  std::map<std::string, std::set<std::string>> own_victims_;
};

}  // namespace tessera::core
