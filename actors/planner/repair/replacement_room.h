// SPDX-License-Identifier: Apache-2.0
// ReplacementRoom: while it lives, the lost hosts take no pods, and the spares of the gang's racks
// do.
#pragma once

#include "actors/cache/trial.h"
#include "actors/planner/evaluation/plan.h"

namespace tessera::core {

class ReplacementRoom {
 public:
  ReplacementRoom(const PlanContext& context, const Admitted& gang, std::span<const Symbol> lost);
  ReplacementRoom(const ReplacementRoom&) = delete;
  ReplacementRoom& operator=(const ReplacementRoom&) = delete;
  ~ReplacementRoom() {
    trial_.undo();
    for (const topology::NodeId node : near_)
      books_.spares().follow(node, books_.scratch_capacity());
  }

 private:
  ClusterUsage& books_;
  Trial trial_;
  std::vector<topology::NodeId> near_;
};

}  // namespace tessera::core
