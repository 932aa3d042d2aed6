// SPDX-License-Identifier: Apache-2.0
// The engine of a simulation. It runs in the calling thread, which is several times faster than
// handing each instant to actors, unless the configuration sets threads.actors.
#pragma once

#include <memory>

#include "actors/engine/engine.h"
#include "actors/engine/engine_start.h"
#include "app/session.h"

namespace tessera::app {

/// Makes the definitions and a planner from the state of the session.
core::EngineStart make_start(const Session& session);

/// Makes an engine, which takes over `start`. While an engine behind actors exists, nobody else may
/// touch the planner.
std::unique_ptr<core::Engine> make_engine(const Session& session, core::EngineStart start);

}  // namespace tessera::app
