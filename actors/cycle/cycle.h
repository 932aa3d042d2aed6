// SPDX-License-Identifier: Apache-2.0
// Cycle: the coordinator. Takes inputs in order and runs one cycle after the other over queues,
// planner and owners: close, plan, reserve, settle, commit (docs/internals/engine.md).
//
// A state machine without a runtime: it sends messages through CyclePorts, and replies come in by
// the on_...() members. LocalEngine runs it in the calling thread, Coordinator behind actors. It
// waits for all replies of a step and uses them by owner, so their order never matters. Its parts:
// InputLine (what comes next), GangRouter (the gangs, and what queues and planner will hear),
// RoundsEnd and Pipeline (steps 3 to 5). Start at advance(). Not thread-safe. Decides nothing about
// placement or quota.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "actors/cycle/cycle_ports.h"
#include "actors/cycle/gang_router.h"
#include "actors/cycle/input_line.h"
#include "actors/cycle/pipeline.h"
#include "actors/cycle/rounds_end.h"
#include "model/engine_counters.h"

namespace tessera::core {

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
  std::int64_t next_deadline() const { return router_.next_deadline(); }
  /// From now on inputs are applied, but nothing is planned.
  void stop_planning() { stopped_ = true; }
  /// As EngineOptions::now.
  void suppose_time(std::int64_t now) { router_.suppose_time(now); }
  /// The gang as its queue gets it.
  Waiting waiting_of(GangId id, const Gang& gang) const { return router_.waiting_of(id, gang); }

  CycleNumber number() const { return cycle_; }
  /// True while queues make windows that will probably lead to a plan: until they answer, the
  /// planner has nothing to do.
  bool awaits_windows() const {
    return phase_ == Phase::kWindows && (record_->last_input() >= record_->first_input ||
                                         router_.tracks().waiting() > limits_.batch);
  }
  const EngineCounters& counters() const { return counters_; }

  /// Its parts, for reports and tests.
  struct Look {
    const GangTable& gangs;
    const Outside& outside;
    const PreemptionState& preemptions;
  };
  Look look() const { return {router_.gangs(), router_.outside(), router_.promises().state()}; }

 private:
  /// How far the latest cycle is, until its plan is being reserved.
  enum class Phase : std::uint8_t { kIdle, kWindows, kPlanning, kPlanned };

  void advance();
  bool has_work() const;
  bool may_begin() const;
  bool may_be_late() const;

  // Step 1: inputs, and what the queues hear.
  void close();
  void take_inputs();
  void take(Input& input);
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
  void settle_and_commit();
  void record_decisions(Settlement& done);

  // Takes back placements that do not count.
  std::vector<Admitted> retract_from(Plan& plan, std::size_t accepted);
  void return_to_queues(const std::vector<Admitted>& admitted, CycleRecord& record);
  void void_plan();

  config::Rounds order_;
  /// Window sizes can change who is evicted, so they adapt only under a profile with patience.
  bool adapts_windows_;
  CycleLimits limits_;
  CyclePorts* ports_;
  EngineCounters counters_;

  InputLine inputs_;
  GangRouter router_;
  RoundsEnd rounds_;
  std::int64_t planned_at_ = INT64_MIN;  // when the planner last had a request
  std::set<std::uint32_t> blocked_;      // queues that wait for `blockAdmission`
  Pipeline pipeline_;

  Phase phase_ = Phase::kIdle;
  CycleNumber cycle_ = 0;
  int plans_ = 0;
  std::shared_ptr<CycleRecord> record_;
  // Windows that were asked for, and those that came.
  std::set<std::uint32_t> asked_;
  std::map<std::uint32_t, Window> windows_;
  std::shared_ptr<PlanReply> planned_;
  bool is_unsent_ = false;  // The plan in the pipeline is yet to go to the owners.
  std::optional<Settlement> answered_;
  bool is_postponed_ = false;  // The last plan only woke gangs.
  bool held_ = false;          // the last instant had a Hold
  int held_cycles_ = 0;  // held cycles whose inputs the planner and the queues have not received
  bool stopped_ = false;
  bool plan_is_void_ = false;  // the plan counts on room that was given back
};

}  // namespace tessera::core
