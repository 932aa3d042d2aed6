// SPDX-License-Identifier: Apache-2.0
// KueueRecord: keeps a Workload of Kueue in step with the scheduler's gang
// (docs/internals/delegation.md). Its owner is the gang's actor.
//
// It keeps no phase. Each pass compares the gang with the Workload, and either writes the decision
// or makes the scheduler take the Workload as it is.
#pragma once

#include "server/kubernetes/acting/confirmation.h"
#include "server/kubernetes/acting/leadership.h"
#include "server/kubernetes/acting/notices.h"
#include "server/kubernetes/acting/preemptions.h"
#include "server/kubernetes/acting/waiting_reason.h"
#include "server/kubernetes/acting/workload_requests.h"

namespace tessera::kubernetes {

class KueueRecord {
 public:
  KueueRecord(Leadership& shared, Calls& calls, Confirmation& confirmation)
      : shared_(shared), calls_(calls), confirmation_(confirmation) {}

  struct Outcome {
    std::optional<core::TakeBack> order = {};
    bool needs_room = false;  // A pod waits for room on its node.
    bool is_idle = false;
  };
  Outcome reconcile(const core::WorkloadState& gang);
  /// Returns the order that ends the gang's eviction, or nothing while its Workload is changing.
  std::optional<core::TakeBack> cancellation(const core::WorkloadState& gang) const;

 private:
  using Order = std::optional<core::TakeBack>;

  Order decide(const core::WorkloadState& gang, const KueueWorkload& workload);
  void wait(const core::WorkloadState& gang, const KueueWorkload& workload);
  void explain_growth(const core::WorkloadState& gang, const KueueWorkload& workload);
  Order withdraw(const KueueWorkload& workload);
  Order reserve(const core::WorkloadState& gang, const KueueWorkload& workload);
  Order revise(const core::WorkloadState& gang, const KueueWorkload& workload);
  Order evict(const core::WorkloadState& gang, const KueueWorkload& workload);
  void check_late_admission(const core::WorkloadState& gang, const KueueWorkload& workload);
  bool release_pods(const KueueWorkload& workload);

  bool may_write(const KueueWorkload& workload);
  void write(const KueueWorkload& workload, Request request);
  void write_eviction(const core::WorkloadState& gang, const KueueWorkload& workload,
                      const WorkloadEviction& eviction);
  void tell(const core::WorkloadState& gang, const KueueWorkload& workload,
            const GangStatus& status);

  Leadership& shared_;
  Calls& calls_;
  Confirmation& confirmation_;
  Notices to_workload_, to_owner_;
  WaitingReason waiting_reason_;
  std::string explained_slice_;  // The last reason was about the slice with this uid.
  std::string denial_;           // The API server has rejected the last writes for this reason.
  int denials_ = 0;
  int withdrawals_ = 0;  // This many admissions in a row were preempted before they were written.
  bool sent_admission_ = false;  // An admission that appears next may be this leader's own.
  bool in_doubt_ = false;  // A write without an answer may still arrive, after its room is gone.
  std::uint64_t checked_ = 0;     // This is the last KueueWorkload::admitted_in that was checked.
  std::string late_overbooking_;  // That admission does not fit for this reason.
};

}  // namespace tessera::kubernetes
