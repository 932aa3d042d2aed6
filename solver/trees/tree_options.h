// SPDX-License-Identifier: Apache-2.0
// TreeOptions: how much of a gang tree is placed, and how long and on which threads its search
// runs.
//
// Filled by the planner; read by place_tree() and its parts. Threads never change an answer.
#pragma once

#include <cstdint>
#include <functional>

#include "solver/choice/options.h"
#include "solver/counting/workers.h"

namespace tessera::solver {

enum class TreePart : std::uint8_t {
  kMinimum,  // no more than the minimum; nothing if what runs meets it already
  kElastic,  // the same, and then all that fits besides
};

struct TreeOptions {
  TreePart part = TreePart::kMinimum;
  Closeness closeness = Closeness::kLowestLevel;
  std::int64_t max_steps = INT64_MAX;
  /// A search that gets no further for so many steps goes on in waves (tree_waves.h).
  std::int64_t patience = 2'000;
  Workers* workers = nullptr;  // run the tasks of a wave; null: the calling thread does
  std::function<void(std::size_t)> at_start;  // of a task on another thread, for tests
};

}  // namespace tessera::solver
