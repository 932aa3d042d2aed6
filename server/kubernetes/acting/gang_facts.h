// SPDX-License-Identifier: Apache-2.0
// Finds in the mirror what the scheduler cannot read from the copies of objects: which ranks of a
// gang have finished, and how disruption budgets protect it.
#pragma once

#include "model/workload_state.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Finds the pod set and the rank of each pod of a workload.
class PodPlaces {
 public:
  explicit PodPlaces(const core::WorkloadState& gang);
  /// The pod set is core::kNoPosition if it is unknown.
  std::pair<std::size_t, std::int64_t> of(const Pod& pod) const;

 private:
  std::shared_ptr<const core::Workload> workload_;
  std::unordered_map<std::string_view, std::size_t> pod_sets_;
  std::unordered_map<std::string_view, std::pair<std::size_t, std::int64_t>> named_;
};

/// Returns the job if suspending it stops this gang and no other, or else null.
const Job* suspendable_job(const Mirror& mirror, const core::Workload& workload);

/// Returns true if only its pods can show that a waiting gang may start. They may lose another
/// controller's gate, or get tolerations from admission plugins.
bool needs_its_pods(const Mirror& mirror, const core::WorkloadState& gang, bool outranks_others);

/// Returns null unless the gang is one pod, which stays Terminating on a node that is not ready.
const Pod* dead_pod_of(const Mirror& mirror, const core::Workload& workload);

/// The pods of other kinds may come only after the first ones run.
bool makes_all_pods_at_once(const core::Workload& workload);
/// Returns true if a gang that is not suspended has too few pods to start.
bool lacks_pods(const Mirror& mirror, const core::WorkloadState& gang,
                const core::GangFacts& facts);
/// Returns true if a waiting gang is not admitted until its pods exist, because they have failed to
/// appear before or a pod on a dead node holds them up.
bool awaits_its_pods(const Mirror& mirror, const core::WorkloadState& gang,
                     const core::GangFacts& facts);
/// Returns true if the gang asks for more than these slots, but has no pods for them.
bool lacks_pods_to_grow(const Mirror& mirror, const core::WorkloadState& gang,
                        const core::GangFacts& facts, std::int64_t slots);

/// Gives an admission the queue and flavors that it lacks, and returns true if it lacked any. While
/// flavors cannot be listed, adopted pods keep those that they are charged to.
bool complete_admission(const Mirror& mirror, const core::WorkloadState& gang,
                        core::Admission& admission);

/// Returns the present value of the label max-exec-time-seconds in nanoseconds, or 0.
std::int64_t labeled_limit(const Mirror& mirror, const core::Workload& workload);

/// A limit that the gang had at its admission counts too.
bool has_time_limit(const core::WorkloadState& gang);
/// Returns the disruption budgets that an eviction of the gang's pods would use.
std::vector<core::BudgetUse> budgets_of(const Mirror& mirror, const core::WorkloadState& gang);
/// Returns true if the budget does not allow stopping all pods of the gang now.
bool forbids_stop(const Mirror& mirror, const core::BudgetUse& budget);

/// `admitted` is true if the gang has an admission or is about to take one over.
core::GangFacts facts_of(const Mirror& mirror, const core::WorkloadState& gang, bool admitted);
/// Returns the number of pods that have finished.
std::int64_t finished_in(const core::GangFacts& facts);

}  // namespace tessera::kubernetes
