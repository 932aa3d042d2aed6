// SPDX-License-Identifier: Apache-2.0
// RepairTerms: what the open slots of a gang may do. The connector knows its pods and deadlines, so
// it sets them, and the planner follows them (docs/internals/slots.md).
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace tessera::core {

struct RepairTerms {
  enum class Stage : std::uint8_t {
    kUndamaged,   // The gang has its minimum, or has not run. Each slot moves as soon as it can.
    kHolds,       // The slots hold nodes until all of them can move.
    kAwaitsPods,  // They may also preempt once their pods exist.
    kPreempts,
    kOverdue,  // The deadline has passed, so only the slots of `independent` get nodes.
  };

  Stage stage = Stage::kUndamaged;
  /// These slots have a pod that starts without the others. They are ascending pairs of the
  /// position of a pod set and a rank.
  std::vector<std::pair<std::int64_t, std::int64_t>> independent = {};
  /// The gang restarts and none of its pods is left on a node, so its other slots may move too.
  bool moves_whole = false;
  /// The gang lacks slots, but is not in repair, so it displaces nobody.
  bool without_failure = false;
  /// Other pods of the gang run, but none is left in the slices or groups of these slots. They may
  /// move together with the open ones. They are pairs like those of `independent`.
  std::vector<std::pair<std::int64_t, std::int64_t>> stopped = {};

  friend bool operator==(const RepairTerms&, const RepairTerms&) = default;
};

}  // namespace tessera::core
