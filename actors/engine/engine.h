// SPDX-License-Identifier: Apache-2.0
// Engine: the engine as its users see it: inputs go in, committed cycles come out.
//
// There are two: LocalEngine runs the cycle in the calling thread (`schedule`, `simulate`),
// ActorEngine runs it behind actors (`serve`). The same inputs, handed over in the same instants,
// give the same records. One caller at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "model/cycle_record.h"
#include "model/engine_counters.h"
#include "model/input.h"

namespace tessera::core {

class Engine {
 public:
  virtual ~Engine() = default;
  /// Takes all inputs of one instant.
  virtual void submit(std::vector<Input> inputs) = 0;
  /// Waits until everything handed over is applied, nothing more can be placed before another input
  /// or deadline, and all cycles are recorded. Returns the cycles committed since the last call.
  virtual std::vector<std::shared_ptr<const CycleRecord>> settle() = 0;
  /// The next deadline of the engine; INT64_MAX: none. Call it after settle().
  virtual std::int64_t next_deadline() const = 0;
  virtual EngineCounters counters() const = 0;
};

}  // namespace tessera::core
