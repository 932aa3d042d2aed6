// SPDX-License-Identifier: Apache-2.0
#include "actors/runtime/actor_engine.h"

#include <algorithm>
#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <system_error>
#include <thread>

#include "actors/runtime/actor_pool.h"
#include "actors/runtime/messages.h"
#include "topology/cores.h"
#include "topology/thread_probe.h"

namespace tessera::actors {
namespace {

/// The solver gets all cores, since the actors have little to do during a long search. The thread
/// that runs the planner is one of the solver's.
void share_out_threads(int& actors, int& solver) {
  const int cores = topology::usable_cores();
  if (actors == 0) actors = std::max(1, solver == 0 ? cores / 2 : cores - solver);
  if (solver == 0) solver = cores;
}

std::unique_ptr<caf::actor_system_config> make_config(const ActorEngineOptions& options) {
  auto config = std::make_unique<caf::actor_system_config>();
  if (options.by_hand) {
    config->set("scheduler.policy", caf::atom("testing"));
    return config;
  }
  config->module_factories.emplace_back([&options](caf::actor_system& system) {
    return new ActorPool(system, static_cast<std::size_t>(options.actor_threads),
                         options.actors_per_thread);
  });
  return config;
}

[[noreturn]] void abort_with(const std::string& what) {
  std::fprintf(stderr, "tessera: broken invariant: %s\n", what.c_str());
  std::abort();
}

/// Fills in everything that may be left open. `engine`: the options that the planner was made with.
ActorEngineOptions complete(ActorEngineOptions options, const core::EngineOptions& engine) {
  options.engine = engine;
  share_out_threads(options.actor_threads, options.engine.solver_threads);
  if (!options.hooks.fatal) options.hooks.fatal = abort_with;
  return options;
}

/// CAF can neither end nor go on if it gets only some of its threads.
ActorEngineOptions with_threads(ActorEngineOptions options) {
  if (options.by_hand) return options;
  // CAF has one thread for printing. The memory is for the first allocations of the threads.
  constexpr int kOwnThreads = 1;
  constexpr std::size_t kFirstBytes = std::size_t{24} << 20;
  const int threads = options.actor_threads + kOwnThreads + options.engine.solver_threads - 1;
  if (const std::error_code refused = topology::try_threads(threads, kFirstBytes)) {
    throw std::system_error(refused, "cannot start " + std::to_string(threads) +
                                         " threads (limits: ulimit -u, ulimit -v)");
  }
  return options;
}

}  // namespace

class ActorEngine::State {
 public:
  State(core::EngineStart start, ActorEngineOptions options)
      : options_(with_threads(complete(std::move(options), start.planner->options()))),
        config_(make_config(options_)),
        caf_(*config_),
        outside_(caf_) {
    coordinator_ = caf_.spawn<Coordinator>(start, &options_.hooks, options_.limits);
    // CAF binds the thread that starts a system to it, and no other thread could then end it.
    caf::logger::set_current_actor_system(nullptr);
  }

  ~State() {
    outside_->send_exit(coordinator_, caf::exit_reason::user_shutdown);
    coordinator_ = nullptr;
    run_actors();
  }

  void submit(std::vector<core::Input> inputs) {
    outside_->send(coordinator_,
                   Instant{std::make_shared<std::vector<core::Input>>(std::move(inputs))});
  }

  std::vector<std::shared_ptr<const core::CycleRecord>> settle() {
    std::vector<std::shared_ptr<const core::CycleRecord>> records;
    auto response = outside_->request(coordinator_, caf::infinite, SettleRequest{});
    run_actors();
    response.receive(
        [&](const Settled& settled) {
          records = std::move(*settled.records);
          next_deadline_ = settled.next_deadline;
          counters_ = settled.counters;
        },
        [&](const caf::error& error) { abort_with(caf_.render(error)); });
    return records;
  }

  std::int64_t next_deadline() const { return next_deadline_; }
  const core::EngineCounters& counters() const { return counters_; }
  caf::actor_system& caf_system() { return caf_; }
  const Coordinator& coordinator() const {
    return *caf::actor_cast<const Coordinator*>(coordinator_);
  }

 private:
  void run_actors() {
    if (options_.by_hand) {
      dynamic_cast<caf::scheduler::test_coordinator&>(caf_.scheduler()).run();
    } else {
      dynamic_cast<ActorPool&>(caf_.scheduler()).run();
    }
  }

  // Declared in this order: the actor system waits for its actors before the hooks go.
  ActorEngineOptions options_;
  std::unique_ptr<caf::actor_system_config> config_;
  caf::actor_system caf_;
  caf::scoped_actor outside_;
  caf::actor coordinator_;
  std::int64_t next_deadline_ = INT64_MAX;
  core::EngineCounters counters_;
};

core::EngineStart ActorEngine::make_start(std::shared_ptr<const core::Inventory> state,
                                          const ActorEngineOptions& options) {
  core::EngineOptions engine = options.engine;
  int actors = options.actor_threads;
  share_out_threads(actors, engine.solver_threads);
  engine.live = true;
  return core::make_start(std::move(state), std::move(engine));
}

ActorEngine::ActorEngine(core::EngineStart start, ActorEngineOptions options)
    : state_(std::make_unique<State>(std::move(start), std::move(options))) {}
ActorEngine::ActorEngine(std::shared_ptr<const core::Inventory> state, ActorEngineOptions options) {
  core::EngineStart start = make_start(std::move(state), options);
  state_ = std::make_unique<State>(std::move(start), std::move(options));
}
ActorEngine::ActorEngine(core::Inventory state, ActorEngineOptions options)
    : ActorEngine(std::make_shared<const core::Inventory>(std::move(state)), std::move(options)) {}
ActorEngine::~ActorEngine() = default;

void ActorEngine::submit(std::vector<core::Input> inputs) { state_->submit(std::move(inputs)); }
std::vector<std::shared_ptr<const core::CycleRecord>> ActorEngine::settle() {
  return state_->settle();
}
std::int64_t ActorEngine::next_deadline() const { return state_->next_deadline(); }
core::EngineCounters ActorEngine::counters() const { return state_->counters(); }
const Coordinator& ActorEngine::coordinator() const { return state_->coordinator(); }
caf::actor_system& ActorEngine::caf_system() { return state_->caf_system(); }

}  // namespace tessera::actors
