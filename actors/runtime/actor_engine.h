// SPDX-License-Identifier: Apache-2.0
// ActorEngine: the engine behind actors: coordinator, queues, quota roots, shards and planner
// (docs/internals/engine.md). `serve` runs it, and `simulate` if threads.actors is set.
//
// The same inputs, handed over in the same instants, give the same records as in core::LocalEngine,
// for any number of threads. One caller at a time. The destructor ends all actors and waits for
// them. A broken invariant aborts the process.
#pragma once

#include <memory>

#include "actors/engine/engine.h"
#include "actors/engine/engine_start.h"
#include "actors/runtime/coordinator.h"

namespace tessera::actors {

struct ActorEngineOptions {
  core::EngineOptions engine;
  core::CycleLimits limits;
  /// These threads help the caller of settle() to run the actors. With 0, the number of cores
  /// decides, as for engine.solver_threads.
  int actor_threads = 0;
  /// ActorPool describes this. So many shards take about as long as waking a thread.
  std::size_t actors_per_thread = 8;
  /// Actors run only when the owner of the CAF system runs them, in one thread (tests).
  bool by_hand = false;
  Hooks hooks;
};

class ActorEngine : public core::Engine {
 public:
  /// What an ActorEngine of these options starts from.
  static core::EngineStart make_start(std::shared_ptr<const core::Inventory> state,
                                      const ActorEngineOptions& options);
  /// Takes over what `start` holds. Its engine options replace ActorEngineOptions::engine.
  ActorEngine(core::EngineStart start, ActorEngineOptions options);
  ActorEngine(std::shared_ptr<const core::Inventory> state, ActorEngineOptions options);
  /// The same, with a state that nobody else keeps.
  ActorEngine(core::Inventory state, ActorEngineOptions options);
  ~ActorEngine() override;
  ActorEngine(const ActorEngine&) = delete;
  ActorEngine& operator=(const ActorEngine&) = delete;

  void submit(std::vector<core::Input> inputs) override;
  std::vector<std::shared_ptr<const core::CycleRecord>> settle() override;
  std::int64_t next_deadline() const override;
  core::EngineCounters counters() const override;

  /// Only for a caller that runs the actors by hand, between two messages.
  const Coordinator& coordinator() const;
  caf::actor_system& caf_system();

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace tessera::actors
