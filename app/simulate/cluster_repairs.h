// SPDX-License-Identifier: Apache-2.0
// ClusterRepairs: stands in for the Kubernetes connector when a simulated gang loses a node.
//
// It applies the same review of slots and the same table of deadlines, and the engine does the
// rest (docs/internals/slots.md). The job's controller is taken to create its pods again at once.
// One owner: the simulation. Times are nanoseconds.
#pragma once

#include <map>
#include <span>
#include <unordered_map>
#include <vector>

#include "actors/slots/deadlines.h"
#include "actors/slots/slot_review.h"
#include "app/simulate/simulation_result.h"
#include "model/cycle_record.h"

namespace tessera::core {

class ClusterRepairs {
 public:
  /// The profile and the nodes outlive this.
  ClusterRepairs(const config::Profile& profile, std::span<const topology::NodeRecord> nodes);

  /// Follows the nodes, and the victims for which open slots wait.
  void note(const CycleRecord& record);
  /// Adds the input that a gang with a broken host or an open slot needs now, if any. Returns its
  /// slots if they are to change, and otherwise null.
  std::shared_ptr<const Admission> review(GangId id, const Arrival& gang, const Admission& held,
                                          std::int64_t now, std::vector<Input>& inputs);
  /// The gang runs again on all its slots.
  void note_whole(GangId id, std::int64_t now);
  /// The admission of the gang ends.
  void forget(GangId id) { gangs_.erase(id); }
  /// Returns the next time at which review() may have another result by itself, or INT64_MAX.
  std::int64_t next_deadline() const;

 private:
  struct Damage {
    GangProgress progress;
    bool awaits_victims = false;
    std::int64_t due = INT64_MAX;
  };
  GangView view_of(const Workload& workload, const Admission& held) const;
  NextStep step_for(const GangCondition& condition, std::int64_t now, Damage& damage) const;

  const config::Profile& profile_;
  const GangFacts no_facts_;
  std::unordered_map<Symbol, const topology::NodeRecord*> nodes_;  // by hostname
  std::unordered_map<Symbol, topology::NodeRecord> changed_;       // `nodes_` points at these.
  std::map<GangId, Damage> gangs_;  // These have lost a node since their admission.
};

}  // namespace tessera::core
