// SPDX-License-Identifier: Apache-2.0
#include "server/service/engines.h"

#include <utility>

#include "actors/runtime/actor_engine.h"
#include "server/http/clocks.h"
#include "server/service/metrics.h"

namespace tessera::server {
namespace {

class MeasuredEngine : public core::Engine {
 public:
  MeasuredEngine(std::unique_ptr<core::Engine> engine, Metrics& metrics)
      : engine_(std::move(engine)), metrics_(metrics) {}

  void submit(std::vector<core::Input> inputs) override {
    began_ = steady_nanoseconds();
    engine_->submit(std::move(inputs));
  }
  std::vector<std::shared_ptr<const core::CycleRecord>> settle() override {
    auto records = engine_->settle();
    metrics_.time(Metrics::Timed::kPlan, steady_nanoseconds() - began_);
    const core::EngineCounters now = counters();
    metrics_.count_work(std::exchange(counted_, now), now);
    return records;
  }
  std::int64_t next_deadline() const override { return engine_->next_deadline(); }
  core::EngineCounters counters() const override { return engine_->counters(); }

 private:
  std::unique_ptr<core::Engine> engine_;
  Metrics& metrics_;
  std::int64_t began_ = 0;
  core::EngineCounters counted_;
};

}  // namespace

std::unique_ptr<core::Engine> engine_behind_actors(std::shared_ptr<const core::Inventory> state,
                                                   const EngineSetup& setup) {
  actors::ActorEngineOptions options;
  options.engine = setup.options;
  options.limits = setup.limits;
  options.actor_threads = setup.actor_threads;
  return std::make_unique<actors::ActorEngine>(std::move(state), std::move(options));
}

MakeEngine measured_engines(Metrics& metrics) {
  return [&metrics](std::shared_ptr<const core::Inventory> state, const EngineSetup& setup) {
    return std::make_unique<MeasuredEngine>(engine_behind_actors(std::move(state), setup), metrics);
  };
}

}  // namespace tessera::server
