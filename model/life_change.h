// SPDX-License-Identifier: Apache-2.0
// LifeChange: what a cycle did to the life of a workload beside admitting, ending and refusing it.
//
// A value, part of CycleRecord. Names follow the conditions of
// Kueue's Workload.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "model/gang_id.h"
#include "model/workload.h"

namespace tessera::core {

enum class EvictionReason : std::uint8_t {
  kRequested,    // by an Evict
  kDeactivated,  // by a Suspend, or after the last timeout that was allowed
  kPodsReadyTimeout,
  kNodeFailures,
  kClusterQueueStopped,  // by stopPolicy HoldAndDrain, as the next
  kLocalQueueStopped,
  kBindTimeout,  // a released pod did not reach its node in time
  kPreempted,    // the refusal of its preemptor is in the same record
  kWithdrawn,    // the admission cannot be carried out in the cluster
};

/// As the reason of the condition Evicted.
inline std::string eviction_name(EvictionReason reason) {
  constexpr std::array kNames = {"AdmissionCheck", "Deactivated",         "PodsReadyTimeout",
                                 "NodeFailures",   "ClusterQueueStopped", "LocalQueueStopped",
                                 "BindTimeout",    "Preempted",           "Withdrawn"};
  return kNames.at(static_cast<std::size_t>(reason));
}

/// Returns true if such an eviction sets WorkloadState::in_repair.
inline bool is_loss_of_node(EvictionReason reason, const Workload& gang, const RepairTerms& terms) {
  return reason == EvictionReason::kNodeFailures && !terms.without_failure && !gang.is_delegated;
}

struct LifeChange {
  enum class Kind : std::uint8_t {
    kStarted,    // all its pods are ready
    kSuspended,  // it waits in no queue until it is resumed
    kResumed,
    kEvicting,  // it keeps what it holds until its pods are gone (CycleRecord::evicted)
    kShrunk,    // the pods that a preemptor has taken from it are gone
    kSpared,    // A preemption of the same instant is cancelled (withdrawals.h).
  } kind = Kind::kStarted;
  GangId gang{};
  // kEvicting:
  EvictionReason reason = EvictionReason::kRequested;
  std::int64_t requeue_at = INT64_MIN;  // the earliest time at which it is in its queue again
  std::int64_t requeues = 0;            // how often its pods were late, this time included
};

}  // namespace tessera::core
