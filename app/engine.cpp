// SPDX-License-Identifier: Apache-2.0
#include "app/engine.h"

#include "actors/runtime/actor_engine.h"

namespace tessera::app {
namespace {

actors::ActorEngineOptions system_options(const Session& session) {
  actors::ActorEngineOptions options;
  options.engine = engine_options(session);
  options.limits.batch = static_cast<std::size_t>(session.profile.batch);
  options.limits.step_time = session.profile.search_step_nanoseconds;
  options.limits.pods_ready = session.settings.pods_ready;
  options.actor_threads = session.settings.actor_threads;
  return options;
}

}  // namespace

core::EngineStart make_start(const Session& session) {
  return actors::ActorEngine::make_start(session.state(), system_options(session));
}

std::unique_ptr<core::Engine> make_engine(const Session& session, core::EngineStart start) {
  return std::make_unique<actors::ActorEngine>(std::move(start), system_options(session));
}

}  // namespace tessera::app
