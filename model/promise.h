// SPDX-License-Identifier: Apache-2.0
// Promise: the room and quota that are held for a gang until evicted gangs have given them back. It
// has only names, so it stays valid in a new engine. Times are nanoseconds.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/assignment.h"

namespace tessera::core {

struct Promise {
  Admission admission;
  std::vector<std::string> waits_for;  // Workload::key(), ascending
  bool grows = false;                  // The gang runs, and `admission` has only its further pods.
  bool repairs = false;                // Those pods are for its open slots.

  /// Returns true if it only keeps free nodes until the gang has found the rest.
  bool holds_free_nodes() const { return repairs && waits_for.empty(); }
};

enum class PreemptionReason : std::uint8_t {
  kInClusterQueue,  // this and the next three are Kueue's
  kInCohortReclamation,
  kInCohortReclaimWhileBorrowing,
  kInCohortFairSharing,
  kPreempt,
  kReclaim,
  kConsolidate,
  kRepair,  // The victim is displaced by a gang in repair.
};
inline constexpr std::array<std::string_view, 8> kPreemptionReasons = {
    "InClusterQueue",
    "InCohortReclamation",
    "InCohortReclaimWhileBorrowing",
    "InCohortFairSharing",
    "Preempt",
    "Reclaim",
    "Consolidate",
    "Repair"};
inline std::string_view preemption_name(PreemptionReason reason) {
  return kPreemptionReasons.at(static_cast<std::size_t>(reason));
}

/// Returns true if the preemptor takes back quota that its queue has lent.
inline bool reclaims_quota(PreemptionReason reason) {
  return reason == PreemptionReason::kInCohortReclamation || reason == PreemptionReason::kReclaim;
}

struct PreemptedBy {
  std::string workload, origin;  // Workload::key() and Origin::display()
  PreemptionReason reason = PreemptionReason::kInClusterQueue;
  bool is_successor = false;
};

/// One victim and its preemptor in an offline run. Positions are in Inventory::workloads.
struct Eviction {
  std::size_t victim = 0, by = 0;
  std::string cluster_queue;
  std::string path, by_path;  // of their queues: "/cohort/queue"
  PreemptionReason reason = PreemptionReason::kInClusterQueue;
  int round = 1;
  bool already = false;  // the victim was being evicted before the run
  bool begins = true;    // nobody had chosen it before
  std::int64_t pods = 0, gpus = 0;
  std::int64_t ran = -1;  // -1: unknown
  /// Of a gang that loses only `pods` of its pods.
  std::shared_ptr<const Admission> keeps = {};
};

}  // namespace tessera::core
