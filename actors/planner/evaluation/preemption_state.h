// SPDX-License-Identifier: Apache-2.0
// PreemptionState: what earlier cycles have decided that a preemption depends on. The coordinator
// owns it (actors/cycle/promises.h), and each plan reads a version that never changes.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "model/gang_id.h"
#include "model/workload.h"

namespace tessera::core {

struct PreemptionState {
  struct Promised {
    std::shared_ptr<const Workload> workload;
    std::shared_ptr<const Promise> promise;
  };
  /// The gangs that are being evicted, each with its preemptor or kNoGang.
  std::map<GangId, GangId> evicting;
  /// Those of them that lose only these pods.
  std::map<GangId, std::shared_ptr<const Admission>> shedding;
  std::map<GangId, Promised> promises;
  /// (victim, preemptor), since the last change from outside.
  std::set<std::pair<GangId, GangId>> history;
};

}  // namespace tessera::core
