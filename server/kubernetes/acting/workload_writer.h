// SPDX-License-Identifier: Apache-2.0
// WorkloadWriter: the requests that start and stop the job and the pods of one gang. Each waits
// until the Lease is confirmed. The gang's actor owns it.
#pragma once

#include "server/kubernetes/acting/record_writer.h"
#include "server/kubernetes/acting/slot_tracker.h"

namespace tessera::kubernetes {

/// The evictions of other schedulers' pods from one node.
struct Clearing {
  std::int64_t since = 0;  // This is the steady time of the first.
  std::string refusal = {};
};

/// What has become of the writes for one admission.
struct WriteOutcome {
  bool resumed = false;  // The job was seen running.
  bool sent_resume = false, sent_suspend = false, sent_release = false;
  std::string stop_refusal = {};  // This is the API server's last message about a refused eviction.
  bool stop_was_denied = false;   // A permission or a policy has refused it, and not a budget.
  int stop_errors = 0;            // This many requests in a row have failed with the code 500.
  std::map<std::string, Clearing> clearings = {};  // by node
};

class WorkloadWriter {
 public:
  WorkloadWriter(Leadership& shared, Calls& calls, Confirmation& confirmation,
                 const RecordWriter& record)
      : shared_(shared), calls_(calls), confirmation_(confirmation), record_(record) {}

  const WriteOutcome& outcome() const { return outcome_; }
  void forget_outcome() { outcome_ = {}; }
  void forget_clearing(const std::string& node) { outcome_.clearings.erase(node); }
  /// Returns the API server's message if it keeps denying a release or a resume, or else an empty
  /// text.
  std::string denial() const { return denials_ >= kMostDenials ? denial_ : other_denial_; }
  /// Another write that the gang needs is denied. An empty text takes that back.
  void set_other_denial(std::string text) { other_denial_ = std::move(text); }
  /// Repeats a denied write as a dry run, so that a waiting gang evicts nobody to find out.
  void test_denial(const core::Workload& workload);

  /// Returns true if the job is not suspended.
  bool resume(const Job& job, const core::Workload& workload, bool dry_run = false);
  void suspend(const Job& job);
  /// Releases or nominates the pods as the review says. With `together`, it releases all or none.
  /// It evicts the pods of other schedulers that are in their way.
  void release(const SlotTracker& slots, const core::Admission& held, bool together);
  /// Takes back the nominations of the pods that no longer wait for a certain node.
  void withdraw_nominations(const SlotTracker& slots);
  /// Sets the condition of each PodGroup whose pods Tessera has bound. Returns true once all have
  /// it.
  bool mark_groups_scheduled(const Members& members);
  void evict(const Pod& pod);
  void delete_pod(const Pod& pod);

 private:
  /// A JSON patch that arrives twice is rejected too, so a single rejection proves nothing.
  static constexpr int kMostDenials = 3;

  bool may_send(const std::string& purpose, std::uint64_t seen);
  void release(Pod& pod, const SlotTracker& slots, const core::Admission& held,
               std::size_t position);
  void bind_misjudged_pods(const SlotTracker& slots);
  bool nominate(const SlotTracker& slots, bool together);
  void clear_nodes(const SlotTracker& slots);
  void note_start(const Answer& answer, const char* what);
  void note_stop(const Answer& answer);

  Leadership& shared_;
  Calls& calls_;
  Confirmation& confirmation_;
  const RecordWriter& record_;
  WriteOutcome outcome_;
  std::string denial_, other_denial_, denied_pod_, denied_node_;
  std::vector<topology::Toleration> denied_tolerations_;
  int denials_ = 0;
};

}  // namespace tessera::kubernetes
