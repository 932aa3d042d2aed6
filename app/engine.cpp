// SPDX-License-Identifier: Apache-2.0
#include "app/engine.h"

#include "actors/engine/engine_setup.h"
#include "actors/engine/local_engine.h"
#include "actors/runtime/actor_engine.h"

namespace tessera::app {
namespace {

actors::ActorEngineOptions system_options(const Session& session) {
  const core::EngineSetup setup(session.settings, session.profile);
  actors::ActorEngineOptions options;
  options.engine = setup.options;
  options.engine.provisions = false;  // admission checks count as ready
  options.limits = setup.limits;
  options.actor_threads = setup.actor_threads;
  return options;
}

}  // namespace

core::EngineStart make_start(const Session& session) {
  if (session.settings.actor_threads == 0)
    return core::make_start(session.state(), system_options(session).engine);
  return actors::ActorEngine::make_start(session.state(), system_options(session));
}

std::unique_ptr<core::Engine> make_engine(const Session& session, core::EngineStart start) {
  if (session.settings.actor_threads == 0)
    return std::make_unique<core::LocalEngine>(std::move(start), system_options(session).limits);
  return std::make_unique<actors::ActorEngine>(std::move(start), system_options(session));
}

}  // namespace tessera::app
