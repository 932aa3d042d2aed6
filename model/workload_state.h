// SPDX-License-Identifier: Apache-2.0
// WorkloadState: all that the server keeps of one gang. Clients see it as a Workload.
//
// A value; never changed once it is shared. Its phase is the result of the engine's GangTable. It
// holds names only, so that a new engine can start from it. While the gang holds something,
// `workload` keeps the request that was admitted, whatever becomes of its job, of defaults and of
// classes. Times are nanoseconds since the epoch.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/broken_hosts.h"
#include "model/gang_facts.h"
#include "model/life_change.h"
#include "model/rack_count.h"
#include "model/reason.h"
#include "model/replacement.h"
#include "model/workload.h"

namespace tessera::core {

/// What clients changed in a Workload that the server made from a job.
struct GangEdits {
  std::string text;  // JSON, shaped like a Workload
  bool active = true;
  std::optional<std::int64_t> priority;
  WorkloadStatus status;
};

/// Only the transitions of server/objects/gang_life.h change what a gang holds or is promised.
struct WorkloadState {
  enum class Phase : std::uint8_t {
    kWaiting,
    kUnqueued,  // Its pods run without an admission.
    kAdmitted,
    kShedding,  // It loses some pods, and keeps the others.
    kEvicting,
    kFinished,
  };

  // What the objects say.
  std::shared_ptr<const Workload> workload;  // without an admission
  std::string source;                        // key of the object that it was read from
  bool stored = false;                       // that object is a Workload
  bool of_pods = false;  // it lives while pods of it run, also without that object
  std::shared_ptr<const GangEdits> edits;
  bool runs = false;       // its pods run without an admission: it is not queued
  bool expired = false;    // it finished long ago
  bool suspended = false;  // its job is
  bool managed = false;    // Tessera schedules its pods in a Kubernetes cluster

  GangFacts facts;

  // What it holds.
  std::shared_ptr<const Admission> admission;
  RackCount racks;                  // This is of its last admission, for metrics. It is not stored.
  std::vector<std::string> checks;  // admission checks that the admission needs
  /// The connector has found this check ready. That ends with the admission.
  std::optional<WorkloadCheck> passed_check;
  std::int64_t admissions = 0;     // how often it was admitted, or its admission changed
  std::uint64_t given = 0;         // hash of the last admission that came as a fact
  bool theirs = false;             // `admission` is that one
  std::vector<BrokenHost> broken;  // hosts of `admission`
  std::vector<Move> moves;         // if a replacement was the last change of `admission`
  bool replaced = false;           // a workload slice has taken its pods over, so it is finished
  // The engine's phase of a gang that holds something: Admitted, Running or Evicting.
  bool started = false;                    // all its pods were ready
  std::int64_t unready_since = INT64_MIN;  // as of WorkloadStatus
  bool ready_withdrawn = false;            // its condition PodsReady was true, and is not now
  std::int64_t lost_since = INT64_MIN;     // as of WorkloadStatus
  bool overdue = false;  // It has passed its limit, and keeps a gang from starting.
  bool evicting = false;
  bool stopped = false;  // of a managed gang that loses pods: GangOrder::What::kStopped
  std::optional<EvictionReason> eviction;   // the last one, until it is admitted again
  std::optional<PreemptedBy> preempted;     // if that was a preemption
  std::int64_t eviction_began = INT64_MIN;  // It counts only while `eviction` is set.
  /// It has lost a node or continues another gang, and has not run whole since. It has no patience,
  /// and if it has the protected size, it is recovering (docs/guide/node-failures.md).
  bool in_repair = false;
  /// A handover that it has taken stays until its repair ends, and a missed one until its
  /// admission.
  PredecessorPtr predecessor;
  std::shared_ptr<const Promise> promise;
  /// What a preemptor has taken from `admission`. The gang holds it until these pods are gone.
  std::shared_ptr<const Admission> shed;
  bool deactivated = false;  // its pods were late too often, or somebody else holds it back
  std::int64_t requeues = 0, requeue_at = INT64_MIN;
  std::vector<std::string> avoid;      // nodes that its next placement leaves out
  std::int64_t queued_at = INT64_MIN;  // its time in the queue order, if an eviction moved it
  std::int64_t since = 0;              // when it last began to wait, was admitted, or finished

  // Why it waits, or why it lacks nodes though it is admitted, as of its last evaluation.
  std::string cluster_queue;
  Reason reason = Reason::kNone;
  std::string message;  // empty: the reason says all that is known without an explanation
  std::int64_t starts_at = INT64_MIN;    // if it holds a reservation
  bool start_is_guess = false;           // It waits there for a gang without a limit.
  Reason growth_reason = Reason::kNone;  // In a cluster, this says why it last failed to grow.

  std::int64_t generation = 1;
  std::uint64_t version = 0;  // number of the row of its last change
  /// This transition has begun in a phase that does not allow it. Only tests read it.
  const char* wrong_transition = nullptr;

  Phase phase() const {
    if (admission) return evicting ? Phase::kEvicting : shed ? Phase::kShedding : Phase::kAdmitted;
    return finished() ? Phase::kFinished : runs ? Phase::kUnqueued : Phase::kWaiting;
  }
  bool finished() const { return workload->status.finished; }
  bool waits() const { return phase() == Phase::kWaiting; }
  /// An evicted gang has waited since its admission began to end, and not only since it ended.
  std::int64_t queued_since() const {
    const bool was_evicted = !admission && eviction && eviction_began != INT64_MIN;
    return was_evicted ? eviction_began : since;
  }
  /// True if clients see a Workload for it.
  bool shown() const { return stored || (!expired && (!runs || edits || finished())); }
  /// True if it holds its nodes and its checks are ready: its pods may start.
  bool may_start() const { return checks_are_ready() && !admission->is_delayed(); }
  bool checks_are_ready() const {
    const std::vector<WorkloadCheck>& states = workload->status.checks;
    return admission && std::all_of(checks.begin(), checks.end(), [&](const std::string& name) {
             if (passed_check && passed_check->name == name) return true;
             return std::any_of(states.begin(), states.end(), [&](const WorkloadCheck& each) {
               return each.name == name && each.state == CheckState::kReady;
             });
           });
  }
};

}  // namespace tessera::core
