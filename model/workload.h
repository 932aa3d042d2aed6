// SPDX-License-Identifier: Apache-2.0
// Workload: what a job asks for: its gang, queue, priority and time of creation. The engine's form
// of Kueue's Workload and of every other kind of job. `status` says what became of it before it
// came here.
//
// Filled by ingest/, read by core. Shared and never changed once it is submitted: what the engine
// does with a gang stands in the GangTable. Times are nanoseconds, since the epoch or virtual; core
// never looks at a clock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "model/sibling_rule.h"
#include "model/workload_status.h"
#include "solver/gang/gang.h"
#include "topology/text/result.h"

namespace tessera::core {

/// The object a workload was read from, e.g. batch/v1 Job "eval-a".
struct Origin {
  std::string api_version, kind, name, uid;
  std::string replica = {};  // which gang of an object that makes several: "0"; else empty
  /// "job/eval-a", "leaderworkerset/llm-0", or "workload/x" for a Workload of its own.
  std::string display() const;
};

inline constexpr std::int64_t kUsualGraceSeconds = 30;

/// Pods of a gang that serve one copy of a model together.
struct Replica {
  std::vector<std::string> pod_sets;  // Once the gang is linked, a group has exactly these.
  std::int64_t slice = 0;  // Unless this is 0, each so many ranks of its one pod set are a replica.
};

struct Workload {
  std::string namespace_name, name, uid;
  Origin origin;
  std::string origin_label;   // "<k>.<n>": value of tessera.dev/origin; empty for Workload objects
                              // of the input
  std::string queue;          // LocalQueue name in namespace_name; empty: none named
  bool queue_is_kai = false;  // `queue` is the name of a KAI Queue instead
  std::string priority_class;
  bool pod_priority_class = false;  // it is a PriorityClass, not a WorkloadPriorityClass
  std::int64_t priority = 0;
  std::int64_t created = INT64_MIN;  // queue-order time; missing = earliest
  std::int64_t made = INT64_MIN;     // metadata.creationTimestamp; INT64_MIN: absent
  solver::Gang gang;
  /// The ComputeDomain from which the preferred levels of the gang come. The planner requires them
  /// where the cluster allows it (actors/planner/evaluation/as_planned.h). Empty: the levels are
  /// the user's.
  std::string compute_domain;
  /// "namespace/name" of the ComputeDomain that its pods claim, if they claim exactly one. Gangs
  /// with the same value should share an NVLink domain.
  std::string claimed_domain;
  std::int64_t claimed_nodes = 0;  // This is the numNodes of that ComputeDomain.
  std::vector<Replica> replicas;   // Only a gang with a `compute_domain` keeps these.
  std::vector<SiblingRule> sibling_rules;
  SiblingLabels labels;
  bool claims_gpus = false;  // Its pods get GPUs through claims. This is set only in a cluster.
  std::vector<Amounts> quota_requests;  // per pod set, one pod, quota side
  /// Per pod set, a number for its containers: equal numbers mean equal containers. Empty: unknown.
  std::vector<std::uint32_t> templates;

  bool active = true;              // spec.active
  std::string admission_gated_by;  // annotation kueue.x-k8s.io/admission-gated-by
  /// What else keeps it from being planned, for "gated by ...": a scheduling gate of a pod, an
  /// owner that is not there. Empty: nothing.
  std::string held_by;
  /// It is held by another controller's scheduling gate in its pod template.
  bool held_by_template = false;
  /// Origin::display() of the gang of its namespace that must hold nodes before this one is
  /// planned. That gang names itself. Empty: it depends on no gang, and none on it.
  std::string base_gang;

  /// Its number of pods may change while it is admitted. It then grows by all that it lacks at
  /// once.
  bool elastic = false;
  /// key() of the workload slice whose pods it takes over. Empty: it replaces none.
  std::string replaces;
  /// Its origin is a pod, but only as one of a group.
  bool of_pod_group = false;
  /// The longest terminationGracePeriodSeconds of its pods.
  std::int64_t grace_seconds = kUsualGraceSeconds;
  /// In a KAI Queue: whether it may be evicted. Nothing: if its priority is below 100.
  std::optional<bool> preemptible;
  /// In a KAI Queue: it evicts nobody until this long after its creation.
  std::int64_t preemption_delay = 0;
  /// In a KAI Queue: it is not moved to make room for others.
  bool is_unmovable = false;
  /// Its PriorityClass has `preemptionPolicy: Never`.
  bool never_preempts = false;
  /// It is a Workload of a queue that Kueue has delegated to Tessera.
  bool is_delegated = false;
  /// It is disrupted only as a whole, so it has no surplus pods.
  bool keeps_surplus = false;
  /// The declared time between two checkpoints, or 0 if it declares none.
  std::int64_t checkpoint_interval = 0;
  /// This lowers `preemption.maxPatience` for the gang.
  std::int64_t max_patience = INT64_MAX;
  /// This replaces the profile's `localityWait`, unless it is negative.
  std::int64_t locality_wait = -1;
  /// The label tessera.dev/run, which jobs share that continue each other.
  std::string run;
  /// It serves requests, so it has no patience unless it asks, and no end unless it has a limit.
  bool is_service = false;
  /// The longest that it says it will run, from its admission. 0: it has none.
  std::int64_t limit = 0;
  /// These are the Origin::display() of the jobs that a PodGroup stands for. They are not stored.
  std::vector<std::string> jobs;
  /// Label kueue.x-k8s.io/job-uid of a Workload.
  std::string job_uid;
  /// LimitRanges have been applied to the requests: they are not applied again.
  bool settled = false;
  /// Requests above limits, or outside a LimitRange of the namespace, in Kueue's words: the
  /// workload is not evaluated.
  std::string resources_fault;
  /// Requests that this version does not honour, each one phrase for a warning ("topology spread
  /// constraints").
  std::vector<std::string> not_honoured;
  /// The request breaks a rule of validation: the workload is Invalid, is never
  /// planned, and this says why.
  std::vector<Error> invalid;
  Where where;  // where it was read

  WorkloadStatus status;

  bool is_preemptible() const { return preemptible.value_or(priority < 100); }
  std::int64_t longest_patience() const {
    return is_service && max_patience == INT64_MAX ? 0 : max_patience;
  }
  /// Returns true if its pods come and go one by one, and so say how large it is.
  bool is_made_of_pods() const { return gang.is_tree() && origin.kind == "PodGroup"; }
  bool is_base_gang() const { return !base_gang.empty() && base_gang == origin.display(); }
  std::string key() const { return namespace_name + "/" + name; }
  /// The first fault that makes it Invalid, with its field. There is one.
  std::string invalid_text() const;
  std::int64_t total_pods() const;
  /// Total of `nvidia.com/gpu` over all pods.
  std::int64_t total_gpus() const;
  /// Returns the GPUs of its minimum size.
  std::int64_t least_gpus() const;
  /// The argument is `replacement.protectedGpus`.
  bool has_protected_size(std::int64_t protected_gpus) const {
    return protected_gpus > 0 && least_gpus() >= protected_gpus;
  }
};

/// The smaller of two limits, of which 0 or less is none.
inline std::int64_t smaller_limit(std::int64_t a, std::int64_t b) {
  return a > 0 && b > 0 ? std::min(a, b) : std::max<std::int64_t>({a, b, 0});
}
/// A limit of that many seconds. More than 68 years count as that.
inline std::int64_t limit_of_seconds(std::optional<std::int64_t> seconds) {
  return std::clamp<std::int64_t>(seconds.value_or(0), 0, INT32_MAX) * 1'000'000'000;
}

bool asks_for_locks(const Workload& workload);
/// Returns true if NodeFilter::tolerates_cordon() holds for one of its pod sets.
bool tolerates_cordon(const Workload& workload);

}  // namespace tessera::core
