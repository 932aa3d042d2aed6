// SPDX-License-Identifier: Apache-2.0
// The engines of a server, and its clocks.
#pragma once

#include <cstdint>
#include <memory>

#include "server/scheduler/setup.h"

namespace tessera::server {

class Metrics;

/// A MakeEngine whose engine runs behind actors.
std::unique_ptr<core::Engine> engine_behind_actors(std::shared_ptr<const core::Inventory> state,
                                                   const EngineSetup& setup);
/// The same, and `metrics`, which outlive the engines, hear how long each takes.
MakeEngine measured_engines(Metrics& metrics);

}  // namespace tessera::server
