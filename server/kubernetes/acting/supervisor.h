// SPDX-License-Identifier: Apache-2.0
// Supervisor: applies the review of slots and the table of deadlines to one gang, and says what is
// to be done (docs/internals/slots.md). It writes nothing. The gang's actor owns it.
#pragma once

#include "server/kubernetes/acting/census.h"
#include "server/kubernetes/acting/pod_stopper.h"

namespace tessera::kubernetes {

class Supervisor {
 public:
  /// `record` is the Gang that an earlier leader wrote, or null.
  Supervisor(const Leadership& shared, Calls& calls, const WorkloadWriter& writer,
             const GangRecord* record);

  SlotTracker& slots() { return slots_; }
  const Census& census() const { return census_; }
  const core::GangProgress& progress() const { return run_.progress; }
  bool began() const { return run_.began; }
  PodStopper& stopper() { return stopper_; }
  const PodStopper& stopper() const { return stopper_; }
  void note_pod(const Pod& pod);
  /// The admission that it has looked after has ended.
  void end_admission() {
    run_ = {};
    stopper_.end_stop();
  }

  Directive waiting(const core::WorkloadState& gang, const GangRecord* record);
  /// `denial` is why its Gang, its job or its pods cannot be written. `recorded` is true once the
  /// Gang has shown the admission.
  Directive admitted(const core::WorkloadState& gang, const std::string& denial, bool recorded);
  /// Applies the rows of the table that do not depend on a wait.
  Directive withdrawal(const core::WorkloadState& gang, const std::string& denial);
  Directive evicting(const core::WorkloadState& gang);
  /// Returns the order by which the gang loses its promise, and preempts nobody for a while.
  core::GangOrder give_up_preemption(const core::WorkloadState& gang,
                                     const core::AbortCause& cause);
  /// Returns the end of a message about a waiting gang with GangFacts::never_preempts.
  std::string why_it_spares_others(const core::WorkloadState& gang) const;

 private:
  /// What holds for one admission. Times are steady.
  struct Run {
    core::GangProgress progress;
    bool began = false, inherited = false;
    int openings = 0;  // This many revisions in a row have opened slots.
    std::int64_t next_opening = 0, avoids_until = 0;
    std::vector<std::string> avoided;
    std::vector<std::string> rejecting_nodes;  // The scheduler does not know of these yet.
    WaitMarks marks;
  };

  Directive adopt(const core::WorkloadState& gang, const GangRecord* record);
  bool has_escaped(const core::Workload& workload) const;
  core::GangFacts waiting_facts(const core::WorkloadState& gang) const;

  void note_progress(const core::WorkloadState& gang);
  core::NextStep step_for(const core::GangCondition& condition);
  /// Lets the actor wake at that steady time, unless it has passed.
  void set_timer(std::int64_t time);
  std::int64_t end_of_time_limit(const core::WorkloadState& gang) const;
  Directive lost_room(const core::WorkloadState& gang);
  Directive ending(const core::WorkloadState& gang, const core::NextStep& next,
                   const std::string& denial = {});
  std::int64_t count_false_start();
  core::GangFacts admitted_facts(const core::WorkloadState& gang,
                                 const core::GangCondition& condition) const;
  std::optional<core::GangOrder> revision(const core::WorkloadState& gang, core::GangFacts facts,
                                          bool is_whole) const;
  Directive revise(core::GangOrder order);
  Directive free_idle_slots(const core::WorkloadState& gang, core::GangStep step);
  Directive go_on(const core::WorkloadState& gang, const core::NextStep& next,
                  const core::GangCondition& condition);

  const Leadership& shared_;
  const Mirror& mirror_;
  Calls& calls_;
  const WorkloadWriter& writer_;
  SlotTracker slots_;
  Run run_;
  PodStopper stopper_;
  Census census_;
  bool may_adopt_record_;
  int false_starts_ = 0, refused_preemptions_ = 0;
  std::int64_t preempts_from_ = 0;
  std::string_view why_aborted_;
  /// This identifies the pods that have repeatedly been unable to use their nodes.
  std::optional<std::uint64_t> unplaced_pods_;
};

}  // namespace tessera::kubernetes
