// SPDX-License-Identifier: Apache-2.0
// LocalEngine: the whole cycle in the calling thread, with its parts as plain objects. `schedule`,
// `explain` and `simulate` run it, and tests compare the engine behind actors with it.
//
// Messages between the parts wait in one line, first in, first out. Not thread-safe.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "actors/cycle/cycle.h"
#include "actors/engine/engine.h"
#include "actors/engine/engine_start.h"
#include "actors/queues/queue_state.h"

namespace tessera::core {

class LocalEngine : public Engine, private CyclePorts {
 public:
  LocalEngine(const std::shared_ptr<const Definitions>& definitions, EngineOptions options,
              const CycleLimits& limits);
  LocalEngine(EngineStart start, const CycleLimits& limits);

  void submit(std::vector<Input> inputs) override;
  std::vector<std::shared_ptr<const CycleRecord>> settle() override;
  std::int64_t next_deadline() const override { return cycle_.next_deadline(); }
  EngineCounters counters() const override { return cycle_.counters(); }

  PlannerState& planner() { return planner_; }
  const PlannerState& planner() const { return planner_; }
  const std::vector<std::shared_ptr<QueueState>>& queues() const { return queues_; }
  const Owners& owners() const { return *owners_; }
  const Cycle& cycle() const { return cycle_; }
  /// Changes EngineOptions::now.
  void suppose_time(std::int64_t now) {
    planner_.suppose_time(now);
    cycle_.suppose_time(now);
  }
  void stop_planning() { cycle_.stop_planning(); }
  /// A decision without Decision::workload, since this engine knows gangs, not positions in an
  /// inventory.
  struct Placed {
    GangId gang;
    Decision decision;
    bool grows;  // the decision says only what the gang got besides what it holds
  };
  /// The placements of the last settle(), in their order, on leaves of the current trees.
  std::vector<Placed> take_placed();

 private:
  void to_queue(std::uint32_t queue, std::shared_ptr<const QueueStep> step) override;
  void to_planner(std::shared_ptr<const PlanRequest> request) override;
  void retract(std::vector<GangId> gangs) override;
  void replace_owners(std::shared_ptr<Owners> owners) override;
  void replace_queues(std::shared_ptr<const Definitions> definitions) override;
  void move_node(const NodeMove& move) override;
  void to_shard(ShardId shard, std::shared_ptr<const ShardStep> step) override;
  void to_root(QuotaNode root, std::shared_ptr<const RootStep> step) override;
  void settle(const TouchedOwners& owners, CycleNumber cycle, std::uint32_t from) override;
  void commit(const TouchedOwners& owners, CycleNumber cycle) override;
  void publish(std::shared_ptr<const CycleRecord> record) override;

  std::shared_ptr<const Definitions> definitions_;  // of the queues
  std::shared_ptr<PlannerState> shared_planner_;
  PlannerState& planner_ = *shared_planner_;
  std::vector<std::shared_ptr<QueueState>> queues_;  // by position
  std::shared_ptr<Owners> owners_;
  Cycle cycle_;
  std::deque<std::function<void()>> line_;
  std::vector<std::shared_ptr<const CycleRecord>> published_;
  std::vector<Placed> placed_;
};

}  // namespace tessera::core
