// SPDX-License-Identifier: Apache-2.0
// Supervisor: applies the review of slots and the table of deadlines to one gang, and says what is
// to be done (docs/internals/slots.md). It writes nothing. The gang's actor owns it.
#pragma once

#include "actors/gangs/deadlines.h"
#include "server/kubernetes/acting/workload_writer.h"

namespace tessera::kubernetes {

struct Directive {
  /// The order is sent once the Gang is up to date if `holds` is set, and otherwise at once.
  std::optional<core::GangOrder> order = {};
  std::string why = {};  // It explains an eviction or a deactivation.
  bool holds = false;    // The admission is right as it is, and is to be recorded.
  bool releases = false, suspends = false, deactivates = false;
  std::vector<const Pod*> evict = {}, fence = {};
};

/// The pods of an admitted gang, counted.
struct Census {
  std::int64_t slots = 0, seated = 0, waiting = 0, running = 0, bound = 0, ready = 0;
  bool terminating = false, needs_room = false, lacks_pods = false;
  bool on_deleted_node = false;          // A pod that does not terminate is bound there.
  bool has_idle_slots = false;           // It is a Job with fewer pods than slots.
  bool misses_pods = false;              // A pod set has only some pods, and all are ready.
  std::vector<const Pod*> unbound = {};  // A controller would create these again.
};

class Supervisor {
 public:
  /// `record` is the Gang that an earlier leader wrote, or null.
  Supervisor(const Leadership& shared, Calls& calls, const WorkloadWriter& writer,
             const GangRecord* record);

  SlotTracker& slots() { return slots_; }
  const Census& census() const { return census_; }
  const core::GangProgress& progress() const { return run_.progress; }
  bool began() const { return run_.began; }
  /// The admission that it has looked after has ended.
  void end_admission() { run_ = {}; }

  Directive waiting(const core::WorkloadState& gang, const GangRecord* record);
  /// `denial` is why its Gang, its job or its pods cannot be written. `recorded` is true once the
  /// Gang has shown the admission.
  Directive admitted(const core::WorkloadState& gang, const std::string& denial, bool recorded);
  Directive evicting(const core::WorkloadState& gang);

 private:
  /// What holds for one admission. Times are steady.
  struct Run {
    core::GangProgress progress;
    bool began = false, inherited = false;
    int openings = 0;  // This many revisions in a row have opened slots.
    std::int64_t next_opening = 0, stopped_at = 0, avoids_until = 0;
    std::vector<std::string> avoided;
    std::map<core::Wait, std::int64_t> marks;  // A wait starts again when its mark rises.
  };

  Directive adopt(const core::WorkloadState& gang);
  bool has_escaped(const core::Workload& workload) const;
  bool lacks_pods(const core::WorkloadState& gang, const core::GangFacts& facts) const;
  void count_pods(const core::WorkloadState& gang);
  core::GangCondition condition_of(const core::WorkloadState& gang, bool is_final) const;
  core::GangStep step_for(const core::GangCondition& condition);
  void mark(core::Wait wait, std::int64_t value);
  std::optional<core::GangOrder> revision(const core::WorkloadState& gang, bool is_whole);
  Directive withdrawal(const core::WorkloadState& gang, const std::string& denial);
  Directive eviction(const core::WorkloadState& gang, core::GangStep step,
                     const core::GangCondition& condition);
  Directive free_idle_slots(const core::WorkloadState& gang);
  Directive give_back(std::string why);
  Directive go_on(const core::WorkloadState& gang, core::GangStep step,
                  const core::GangCondition& condition);
  bool counts_as_ready(const core::WorkloadState& gang) const;
  bool has_run_too_long(const core::WorkloadState& gang);
  Directive shedding(const core::WorkloadState& gang);
  std::optional<core::GangOrder> keep_used_slots(const core::WorkloadState& gang,
                                                 const std::vector<const Pod*>& pods);
  Directive stop(const core::WorkloadState& gang, std::vector<const Pod*> pods,
                 core::GangCondition condition);

  const Leadership& shared_;
  const Mirror& mirror_;
  Calls& calls_;
  const WorkloadWriter& writer_;
  SlotTracker slots_;
  Run run_;
  Census census_;
  bool may_adopt_record_;
  int false_starts_ = 0, blocked_evictions_ = 0;
  /// This identifies the pods that have repeatedly been unable to use their nodes.
  std::optional<std::uint64_t> unplaced_pods_;
  std::int64_t spared_until_ =
      0;  // Until then it is no victim, because its last eviction was blocked.
};

}  // namespace tessera::kubernetes
