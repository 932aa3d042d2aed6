// SPDX-License-Identifier: Apache-2.0
// EngineSetup: the engine that a configuration asks for, for commands in which time passes.
//
// `simulate` and `serve` both start from it, so a profile decides alike in both. The engine never
// cuts an instant into several cycles, so its decisions are those of `schedule`.
#pragma once

#include <cstddef>
#include <cstdint>

#include "actors/cycle/cycle_limits.h"
#include "actors/planner/evaluation/engine_options.h"
#include "config/settings.h"

namespace tessera::core {

struct EngineSetup {
  EngineSetup(const config::Settings& settings, const config::Profile& profile)
      : actor_threads(settings.actor_threads) {
    options.profile = profile;
    options.fair_sharing = settings.fair_sharing;
    options.fair_use = settings.fair_use;
    options.live = true;
    options.shard_level = settings.shard_level;
    options.solver_threads = settings.solver_threads;
    limits.inputs = SIZE_MAX;
    limits.batch = static_cast<std::size_t>(profile.batch);
    limits.pods_ready = settings.pods_ready;
  }

  EngineOptions options;
  CycleLimits limits;
  int actor_threads = 0;
};

}  // namespace tessera::core
