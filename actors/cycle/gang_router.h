// SPDX-License-Identifier: Apache-2.0
// GangRouter: turns inputs and the steps of a gang's life into messages for queues and planner.
//
// One owner: Cycle, which sends the messages. A gang that waits is in a queue, has a promise, or
// stays outside with a reason. Does not know how far a cycle is.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "actors/cycle/base_gangs.h"
#include "actors/cycle/cycle_limits.h"
#include "actors/cycle/promises.h"
#include "actors/cycle/queue_tracks.h"
#include "actors/cycle/repairs.h"
#include "actors/gangs/gang_table.h"
#include "actors/planner/planner_state.h"
#include "actors/timeline/due_times.h"

namespace tessera::core {

/// Gangs that no queue takes now, and why.
using Outside = std::map<GangId, Directory::Entry>;

class GangRouter {
 public:
  /// Workloads that hold something from the start are live.
  GangRouter(std::shared_ptr<const Definitions> definitions, const EngineOptions& options,
             const CycleLimits& limits);

  /// Takes one input, whole. The state afterwards depends on nothing else.
  void take(Input& input, CycleRecord& record);
  /// Tells the record, the planner and the queues what a step of a gang's life means for them.
  void apply(const LifeStep& step, CycleRecord& record);
  /// If the gang is a base gang that begins or stops to wait, the gangs that depend on it enter
  /// anew.
  void follow_base(GangId id, CycleRecord& record);
  /// The queue whose quota the gang holds offers it again.
  void offer_growth(GangId id);
  void end_promise(GangId id);
  /// Takes the replacements that a plan has made or tried.
  void take_replacements(Plan& plan, CycleRecord& record);
  /// Evicts the gangs whose replacement has failed for good, and offers the hosts that others left.
  void follow_replacements(CycleRecord& record);
  /// Gives a queue that has lost its state all its waiting gangs again.
  void restore_queue(std::uint32_t queue);

  /// These gangs keep their reservations in the next plans.
  void set_holders(const std::set<GangId>& holders);
  void note_veto(GangId id) { ++vetoes_[id]; }
  void forget_vetoes() { vetoes_.clear(); }
  /// All refused gangs are tried again at that time.
  void retry_at(std::int64_t time) { retry_at_ = std::min(retry_at_, time); }
  std::int64_t next_deadline() const;
  /// As EngineOptions::now.
  void suppose_time(std::int64_t now) { supposed_time_ = now; }
  std::int64_t time() const { return std::max<std::int64_t>({gangs_.now(), supposed_time_, 0}); }
  bool has_due_times() const { return options_.profile.reserves(); }
  /// The gang as its queue gets it.
  Waiting waiting_of(GangId id, const Gang& gang) const;

  const std::shared_ptr<const Definitions>& definitions() const { return definitions_; }
  const CycleLimits& limits() const { return limits_; }
  config::Rounds order() const { return order_; }
  const Outside& outside() const { return outside_; }
  GangTable& gangs() { return gangs_; }
  const GangTable& gangs() const { return gangs_; }
  QueueTracks& tracks() { return tracks_; }
  const QueueTracks& tracks() const { return tracks_; }
  Promises& promises() { return promises_; }
  const Promises& promises() const { return promises_; }
  Repairs& repairs() { return repairs_; }
  const Repairs& repairs() const { return repairs_; }
  /// What the inputs so far mean for the planner.
  PlanRequest& next_request() { return next_; }

 private:
  void take_submit(Submit& input, CycleRecord& record);
  void take_replace(const Replace& input, CycleRecord& record);
  void take_time(const Advance& input, CycleRecord& record);
  void redefine(const Redefine& input, CycleRecord& record);
  void leave(const LifeStep& step);
  void enter(GangId id, CycleRecord& record);
  bool can_grow(GangId id) const;
  bool can_offer_growth(GangId id) const;
  void ask_repair(GangId id);
  void take_promise(GangId id, const Workload& workload);
  bool is_vetoed(GangId id) const;
  std::uint32_t queue_of(const Admission& admission) const;

  std::shared_ptr<const Definitions> definitions_;
  config::Rounds order_;
  EngineOptions options_;
  CycleLimits limits_;
  GangTable gangs_;
  QueueTracks tracks_;
  Outside outside_;
  BaseGangs bases_;
  Repairs repairs_;
  DueTimes dues_;
  Promises promises_;
  std::set<GangId> holders_;
  PlanRequest next_;
  std::int64_t supposed_time_;
  std::int64_t retry_at_ = INT64_MAX;  // see Plan
  std::map<GangId, int> vetoes_;       // placements that an owner refused since the last input
};

}  // namespace tessera::core
