// SPDX-License-Identifier: Apache-2.0
// OfflineEvictions: who has evicted whom in one run of `schedule`, and the loop of `--evict`, in
// which victims give everything back after each round.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/engine/local_engine.h"
#include "actors/feasibility/refused_case.h"

namespace tessera::core {

/// What the engine did between the submits of a run and its end.
struct OfflineRun {
  std::vector<std::shared_ptr<const CycleRecord>> records;
  std::vector<LocalEngine::Placed> placed;  // without the admissions that have ended
  /// By record, the number of its pass from 1. A pass ends when its victims do.
  std::vector<int> passes;
  /// The first and last round that repeat themselves for ever.
  std::optional<std::pair<int, int>> repeats;
};

/// Settles the engine. With EngineOptions::ends_evictions, it plans nothing afterwards.
OfflineRun settle_run(LocalEngine& engine);

/// Each eviction once: by round, preemptor and victim.
std::vector<Eviction> evictions_of(const OfflineRun& run, const Positions& positions,
                                   const Ledger& ledger, std::int64_t now);

/// The latest time at which a workload was created or admitted, and at least 0.
std::int64_t latest_time(const Inventory& inventory);

}  // namespace tessera::core
