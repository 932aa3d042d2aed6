// SPDX-License-Identifier: Apache-2.0
// StopChecker: verifies guarantee 3. Each stop of a running pod must have the reason that its Gang
// or Workload states, and that reason must be true (docs/internals/simulation.md).
#pragma once

#include "tests/server/simulation/cluster_past.h"

namespace tessera::simulation {

/// The settings of the replicas in a history.
inline constexpr std::int64_t kBindTimeout = 20 * kSecond, kMaxWait = 40 * kSecond,
                              kReadyTimeout = 120 * kSecond, kMaxPatience = 60 * kSecond;
/// A victim is gone or overdue after this time.
inline constexpr std::int64_t kLongestStop = 25 * kSecond;

class StopChecker {
 public:
  /// Without `holds_room`, any gang may take the room that was freed for a preemptor.
  StopChecker(Network& network, Workloads& workloads, ClusterPast& past, bool holds_room);

 private:
  /// What the record of a workload said when Tessera began to stop it.
  struct Statement {
    std::string reason, message;
    std::vector<RecordedSlot> slots;
    std::int64_t horizon = kNever;     // The leader knew all that had happened before this time.
    std::set<std::string> nodes = {};  // The gang has held these at some time of this stop.
    bool has_run = false;
    std::int64_t began = kNever;
    bool has_ended = false;  // The Gang no longer says this.
  };
  struct Preemption {
    std::string victim;
    std::vector<std::string> preemptors;  // There are several if the record names none.
    std::int64_t time = 0, horizon = 0, term = 0;
    std::set<std::string> racks;           // The victim ran there.
    bool is_forgotten = false;             // A fault has cost a Workload of Kueue its promise.
    bool victim_waited = false;            // It had no quota at the last check, a second ago.
    bool is_held = true;                   // The room may still be held for a preemptor.
    std::optional<Verdict> obstacle = {};  // It has come while the room was held.
    std::int64_t resumed = kNever;  // The preemptor's controller has backed off until this time.
    std::set<std::string> unlike_template = {};  // A preemptor may be deleted before it is judged.
  };

  void follow(const std::string& resource, const Json& before, const Json& after);
  void follow_gang(const Json& before, const Json& after);
  void check_stop(const std::string& name, const Statement& stated);
  void check_broken_replica(const Json& pod);
  /// Returns how long the gang must have been below its minimum.
  std::int64_t deadline_of(const std::string& name, const Statement& stated);
  void check_missing_pod(const std::string& name, const Statement& stated);
  bool has_never_been_ready(const std::string& name);
  bool spares_fit(const std::string& name, const Statement& stated);
  std::int64_t term();
  Preemption preemption_of(const std::string& victim);
  void check_preemption(const std::string& victim, const Statement& stated);
  bool stops_borrowing(const std::string& gang, const Statement& stated);
  void check_displacement(const std::string& victim, const Statement& stated);
  void follow_up(const Preemption& stop, const Statement& stated);
  bool may_borrow_unwritten(const std::string& victim);
  bool has_borrowed_for_withdrawn(const Preemption& stop, const Statement& stated);
  void check_later_borrower(const Preemption& stop, const Statement& stated);
  void note_promise(const Json& gang);
  void note_lacking_quota();
  void check_need(const std::string& victim, const std::string& preemptor, const Statement& stated);
  void await_preemptor(Preemption stop);
  bool has_room(const Preemption& stop, const std::string& preemptor);
  std::optional<Verdict> obstacle_of(const Preemption& stop, const std::string& preemptor);
  bool have_rules_changed(const Preemption& stop, const std::string& preemptor);
  std::optional<Verdict> loss_of_room(const Preemption& stop, const std::string& preemptor);
  /// A victim of another queue counts only if that has borrowed since that time.
  bool may_preempt(const WorkloadPast& preemptor, const WorkloadPast& victim, std::int64_t since);

  Network& network_;
  EventLoop& loop_ = network_.loop;
  FakeApiServer& server_ = network_.server;
  Workloads& workloads_;
  ClusterPast& past_;
  bool holds_room_;
  std::map<std::string, Statement> statements_;  // by the owner of the Gang
  /// These say by workload when each node was last promised to it, and when it last lacked quota.
  std::map<std::string, LastTimes> promised_, admitted_;
  LastTimes lacked_quota_;
  LastTimes refused_late_;  // Kueue has taken back the admission of these Workloads.
  std::map<std::string, LastTimes> awaited_;  // by preemptor or its pod, and the victim's key
  /// With reclaimIgnoresBudgets, the last victim of a preemptor is deleted later than the others.
  LastTimes budget_ignored_at_;
};

}  // namespace tessera::simulation
