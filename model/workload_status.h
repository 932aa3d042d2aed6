// SPDX-License-Identifier: Apache-2.0
// WorkloadStatus: what became of a workload before it came here, as the `status` of its object
// says: its conditions, its admission, its back-off.
//
// Filled by ingest/ together with the workload, immutable afterwards. The engine reads it once,
// when the gang is submitted or found held at the start. From then on the GangTable owns these
// facts; nobody writes them back here. Times are nanoseconds since
// the epoch, or virtual.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/assignment.h"
#include "model/budget_counts.h"
#include "model/handover.h"
#include "model/promise.h"
#include "model/repair_terms.h"
#include "topology/nodes/node_filter.h"

namespace tessera::core {

enum class CheckState { kPending, kReady, kRetry, kRejected };
struct WorkloadCheck {
  std::string name;
  CheckState state = CheckState::kPending;
  /// What podSetUpdates add to the filters of pod sets, by name. They count while it is ready.
  struct Update {
    std::string pod_set;
    topology::NodeFilter filter;
  };
  std::vector<Update> updates = {};
};

/// A condition as its object carries it.
struct WorkloadCondition {
  std::string type, status, reason, message;
  std::int64_t since = INT64_MIN;  // lastTransitionTime; INT64_MIN: absent
};

/// Pods of a pod set that are not needed any more (status.reclaimablePods). A workload that waits
/// asks for the others alone, so the pod set's own count is lower than what was asked for.
struct ReclaimablePods {
  std::string pod_set;
  std::int64_t count = 0;
  std::int64_t asked = 0;                 // spec.podSets[].count
  std::optional<std::int64_t> asked_min;  // spec.podSets[].minCount
};

/// What protects an admitted gang from preemptors, apart from its budgets.
enum class Protection : std::uint8_t {
  kNone,
  kLastResort,       // Journals of version 0.7 have this value. It has no effect.
  kFull,             // Its pods cannot all be stopped, so it is no victim.
  kUnlessReclaimed,  // Its pods can only be deleted, which is allowed to reclaim quota.
};

/// A disruption budget that an eviction of the gang would use.
struct BudgetUse {
  static constexpr std::int64_t kShared = -1;

  std::string name;  // This is "namespace/name".
  /// This is kShared, or 0 if a pod has several budgets. Journals of version 0.8 have the count.
  std::int64_t allowed = 0;
  std::int64_t pods = 0;
  bool can_suspend = false;  // The gang's job can be suspended, which no budget prevents.
  bool yields_to_reclaim = false;
  /// The shared count is below `pods`. This is set only for a gang with a time limit.
  bool is_exceeded = false;

  std::int64_t allowed_by(const BudgetCounts& counts) const {
    return allowed == kShared ? count_of(counts, name) : allowed;
  }
  friend bool operator==(const BudgetUse&, const BudgetUse&) = default;
};

/// A workload with `admission` holds its quota and domains. A finished one holds nothing and is
/// not placed.
struct WorkloadStatus {
  bool finished = false;
  bool failed = false;  // It has finished, and its job says that it has failed.
  bool quota_reserved = false;
  bool evicted = false;
  bool pods_ready = false;  // all pods of the admission are ready
  /// Its pods were ready, and have not been since then. INT64_MIN: it does not recover.
  std::int64_t unready_since = INT64_MIN;
  std::vector<WorkloadCheck> checks;
  std::optional<Admission> admission;
  std::int64_t admitted_at = INT64_MIN;  // of the admission; INT64_MIN: unknown
  // status.requeueState
  std::int64_t requeue_at = INT64_MIN;  // end of the back-off
  std::int64_t requeues = 0;            // how often its pods were not ready in time
  bool backs_off = false;               // condition Requeued is False
  bool replaces_pods = false;           // condition WaitingForReplacementPods is True
  std::vector<ReclaimablePods> reclaimable;
  std::vector<std::string> unhealthy_nodes;
  std::int64_t lost_since =
      INT64_MIN;  // It has had unhealthy nodes since this time, if that is known.
  Protection protection = Protection::kNone;
  std::vector<BudgetUse> budgets;
  RepairTerms repair;
  /// Pods of it have failed to start on these nodes, so it takes them only if no others fit.
  std::vector<std::string> suspect_nodes;
  bool in_repair = false;      // WorkloadState describes this.
  bool spares_others = false;  // It preempts nobody, because it might then fail to start.
  bool is_empty = false;       // GangFacts describes this.
  /// It has waited since this time, if that is later than its creation.
  std::int64_t queued_since = INT64_MIN;
  /// It is stopped if it overruns its limit and blocks a reservation.
  bool limit_is_enforced = false;
  /// Of a workload that waits: what it has besides QuotaReserved and Admitted. For `-o json`.
  std::vector<WorkloadCondition> conditions;
  std::shared_ptr<const Promise> promise;
  std::shared_ptr<const Admission> shed;  // the part of `admission` that a preemptor has taken
  bool holds_reservation = false;
  PredecessorPtr predecessor;  // WorkloadState describes this.

  /// Returns true if it is a successor that must let another protected gang go first.
  bool yields() const { return predecessor && predecessor->yields_until != 0; }

  /// As Admitted::since.
  std::int64_t held_since() const { return admitted_at == INT64_MIN ? INT64_MAX : admitted_at; }
};

}  // namespace tessera::core
