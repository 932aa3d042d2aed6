// SPDX-License-Identifier: Apache-2.0
// Cycle: the coordinator. Takes inputs in order and runs one cycle after the other over queues,
// planner and owners: close, plan, reserve, settle, commit (docs/internals/engine.md).
//
// A state machine without a runtime: it sends messages through CyclePorts, and replies come in by
// the on_...() members. LocalEngine runs it in the calling thread, Coordinator behind actors. It
// waits for all replies of a step and uses them by owner, so their order never matters. Its parts:
// InputLine (what comes next), GangTable (phases and deadlines of gangs), QueueTracks (what queues
// will hear), RoundsEnd, Repairs, Promises, Pipeline (steps 3 to 5). Not thread-safe. Decides
// nothing about placement or quota.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "actors/cycle/base_gangs.h"
#include "actors/cycle/cycle_ports.h"
#include "actors/cycle/input_line.h"
#include "actors/cycle/pipeline.h"
#include "actors/cycle/promises.h"
#include "actors/cycle/queue_tracks.h"
#include "actors/cycle/repairs.h"
#include "actors/cycle/rounds_end.h"
#include "actors/gangs/gang_table.h"
#include "actors/timeline/due_times.h"
#include "model/engine_counters.h"

namespace tessera::core {

/// Gangs that no queue takes now, and why.
using Outside = std::map<GangId, Directory::Entry>;

struct CycleLimits {
  std::size_t inputs = 4096;  // of one cycle
  std::size_t batch = 256;    // workloads planned in one cycle of sequential order
  int plans = 0;              // cycles that plan, in all; 0: no limit
  std::optional<config::PodsReady> pods_ready = {};  // nothing: no time limit
  /// Gangs that were admitted elsewhere grow and get the nodes that they lack. False: only a
  /// workload slice grows, and only a Replace is tried.
  bool state_grows = true;
  /// kSupposed: victims keep their phase, and count as evicted until their preemptor ends. kPaused:
  /// the same, and after a plan that leaves a gang to be evicted, nothing is planned before an
  /// input.
  enum class Evictions : std::uint8_t { kReal, kSupposed, kPaused } evictions = Evictions::kReal;
};

class Cycle {
 public:
  /// `ports` outlive the cycle. Workloads that hold something from the start are live.
  Cycle(std::shared_ptr<const Definitions> definitions, const EngineOptions& options,
        const CycleLimits& limits, CyclePorts& ports);

  /// Takes all inputs of one instant.
  void submit(std::vector<Input> inputs);

  void on_window(CycleNumber cycle, Window window);
  void on_plan(std::shared_ptr<PlanReply> reply);
  void on_moved();
  void on_owner(const OwnerReply& reply);
  /// A queue lost its state: it gets all its waiting gangs again, and tries them all.
  void on_queue_lost(std::uint32_t queue);

  /// True if everything that was handed over is applied and recorded, and nothing more can be
  /// placed before another input or deadline.
  bool settled() const;
  std::int64_t next_deadline() const;
  /// From now on inputs are applied, but nothing is planned.
  void stop_planning() { stopped_ = true; }
  /// As EngineOptions::now.
  void suppose_time(std::int64_t now) { supposed_time_ = now; }
  /// The gang as its queue gets it.
  Waiting waiting_of(GangId id, const Gang& gang) const;

  CycleNumber number() const { return cycle_; }
  /// True while queues make windows that will probably lead to a plan: until they answer, the
  /// planner has nothing to do.
  bool awaits_windows() const {
    return phase_ == Phase::kWindows &&
           (record_->last_input() >= record_->first_input || tracks_.waiting() > limits_.batch);
  }
  const EngineCounters& counters() const { return counters_; }

  /// Its parts, for reports and tests.
  struct Look {
    const GangTable& gangs;
    const Outside& outside;
    const Pipeline& pipeline;
    const PreemptionState& preemptions;
  };
  Look look() const { return {gangs_, outside_, pipeline_, promises_.state()}; }

 private:
  /// How far the latest cycle is, until its plan is being reserved.
  enum class Phase : std::uint8_t { kIdle, kWindows, kPlanning, kPlanned };

  void advance();
  bool has_work() const;
  bool may_begin() const;
  bool may_be_late() const;
  bool begin();

  // Step 1: inputs, and what the queues hear.
  void take_inputs();
  void take(Input& input);
  void take_submit(Submit& input);
  void take_time(const Advance& input);
  void redefine(const Redefine& input);
  void apply(const LifeStep& step, CycleRecord& record);
  void leave(const LifeStep& step);
  void enter(GangId id, CycleRecord& record);
  void follow_base(GangId id, CycleRecord& record);
  bool can_grow(GangId id) const;
  bool can_offer_growth(GangId id) const;
  void offer_growth(GangId id);
  void ask_repair(GangId id);
  void take_promise(GangId id, const Workload& workload);
  void end_promise(GangId id);
  void end_shedding(GangId id);
  bool is_vetoed(GangId id) const;
  std::int64_t time() const { return std::max<std::int64_t>({gangs_.now(), supposed_time_, 0}); }
  std::uint32_t queue_of(const Admission& admission) const;
  std::size_t items_wanted(std::size_t queues) const;
  void send_step(std::uint32_t queue, std::size_t most);
  void send_steps();

  // Steps 2 to 5.
  void plan();
  void choose_windows(PlanRequest& request);
  void block(const Window& window);
  void take_plan(std::shared_ptr<PlanReply> reply);
  void reserve();
  void hand_over(Plan& plan, CycleRecord& record);
  void take_replacements(Plan& plan, CycleRecord& record);
  void take_preemptions(const Plan& plan, CycleRecord& record);
  void withdraw(const Withdrawal& withdrawal, CycleRecord& record);
  void spare_needless_victims(CycleRecord& record);
  std::vector<GangId> take_promised_turns(Plan& plan);
  void settle(std::optional<Settlement> done);
  void record_decisions(Settlement& done);

  // Takes back placements that do not count.
  std::vector<Admitted> retract_from(Plan& plan, std::size_t accepted);
  void return_to_queues(const std::vector<Admitted>& admitted, CycleRecord& record);
  void void_plan();

  std::shared_ptr<const Definitions> definitions_;
  config::Rounds order_;
  CycleLimits limits_;
  CyclePorts* ports_;
  EngineCounters counters_;

  InputLine inputs_;
  GangTable gangs_;
  QueueTracks tracks_;
  Outside outside_;
  BaseGangs bases_;
  RoundsEnd rounds_;
  Repairs repairs_;
  DueTimes dues_;
  std::int64_t supposed_time_;
  std::int64_t planned_at_ = INT64_MIN;  // when the planner last had a request
  Promises promises_;
  std::int64_t retry_at_ = INT64_MAX;  // see Plan
  std::set<std::uint32_t> blocked_;    // queues that wait for `blockAdmission`
  Pipeline pipeline_;

  Phase phase_ = Phase::kIdle;
  CycleNumber cycle_ = 0;
  int plans_ = 0;
  std::shared_ptr<CycleRecord> record_;
  PlanRequest next_;  // what the inputs so far mean for the planner
  // Windows that were asked for, and those that came.
  std::set<std::uint32_t> asked_;
  std::map<std::uint32_t, Window> windows_;
  std::shared_ptr<PlanReply> planned_;
  std::map<GangId, int> vetoes_;  // placements that an owner refused since the last input
  bool held_ = false;             // the last instant had a Hold
  int held_cycles_ = 0;  // held cycles whose inputs the planner and the queues have not received
  bool stopped_ = false;
  bool plan_is_void_ = false;  // the plan counts on room that was given back
};

}  // namespace tessera::core
