// SPDX-License-Identifier: Apache-2.0
// GangFacts: what the Kubernetes connector knows about a gang beyond its objects. AdmittedTerms:
// what an admission depends on, as its Gang records it. Both are values that the journal stores.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "model/reason.h"
#include "model/workload.h"

namespace tessera::core {

/// The pods of one pod set that will not run again.
struct FinishedPods {
  std::string pod_set;
  std::int64_t count = 0;                // The pod set needs this many slots fewer.
  std::vector<std::int64_t> ranks = {};  // They ascend.

  bool has(std::int64_t rank) const { return std::binary_search(ranks.begin(), ranks.end(), rank); }
  friend bool operator==(const FinishedPods&, const FinishedPods&) = default;
};

/// Users read this about a gang with GangFacts::awaits_pods.
inline constexpr const char* kMissingPods = "its controller has not created the pods that it needs";

struct GangFacts {
  std::vector<FinishedPods> finished = {};  // They are sorted by pod set.
  Protection protection = Protection::kNone;
  std::string held_by = {};  // It says why a waiting gang could not start if it were admitted.
  /// The time limit that its label first gave this admission, in nanoseconds, or 0.
  std::int64_t max_exec_time = 0;
  /// An eviction for it might be in vain, for example because its pods do not exist yet.
  bool never_preempts = false;
  /// Its pods have failed to appear, so it is neither admitted nor grows until they do.
  bool awaits_pods = false;
  std::vector<BudgetUse> budgets = {};
  RepairTerms repair = {};
  /// A flat gang has given up this many slots on broken nodes, and grows by them again.
  std::int64_t lost_slots = 0;
  /// This was Workload::limit at the admission, whether it came from a label or from a field.
  std::int64_t admitted_limit = 0;
  std::vector<std::string> suspect_nodes = {};  // WorkloadStatus describes these.
  /// This is kInvalid if `held_by` is a write that the API server denies, and kAffinity if other
  /// pods keep a waiting gang from some nodes. Only explanations use it.
  Reason obstacle = Reason::kNone;
  bool is_empty = false;  // It has been admitted for a while, but has too few pods to start.

  /// Returns false if Tessera cannot stop all pods of the gang at its time limit.
  bool can_stop() const;
  /// Returns the limit at which Tessera stops the gang for a waiting one, or 0. `present` is
  /// Workload::limit. A job's own controller enforces a deadline that has not been raised.
  std::int64_t enforced_limit(std::int64_t present) const;
  const FinishedPods& finished_of(const std::string& pod_set) const;
  friend bool operator==(const GangFacts&, const GangFacts&) = default;
};

struct AdmittedTerms {
  std::string queue, priority_class;
  bool queue_is_kai = false;
  std::int64_t priority = 0;
  std::vector<solver::TopologyRequest> levels =
      {};  // There is one for each assignment of a flat gang.
};

}  // namespace tessera::core
