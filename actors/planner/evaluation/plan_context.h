// SPDX-License-Identifier: Apache-2.0
// PlanContext: the state and the settings that every part of the planner works on.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "actors/cache/cluster_cache.h"
#include "actors/planner/evaluation/engine_options.h"
#include "actors/planner/evaluation/planner.h"
#include "actors/planner/evaluation/preemption_state.h"
#include "actors/queues/definitions.h"

namespace tessera::core {

class Backfill;
class NewAdmissions;
class SharedSearches;
class UseTracker;

struct PlanContext {
  const Definitions* definitions;
  const Planner* planner;
  ClusterCache* worlds;
  const EngineOptions* options;
  std::size_t most_placed = SIZE_MAX;
  std::int64_t now = INT64_MIN;
  const PreemptionState* preemptions = nullptr;  // null: nobody is evicted or promised anything
  const std::map<std::string, Amounts>* asked = nullptr;  // Window::asked, by KAI Queue
  Backfill* backfill = nullptr;
  const NewAdmissions* new_admissions = nullptr;
  UseTracker* use = nullptr;      // It is null without admissionFairSharing.
  bool* awaits_budget = nullptr;  // A search for victims sets this if a budget defeats it.
  SharedSearches* shared_searches = nullptr;  // It is set only during a plan.
  PreemptionState* planned = nullptr;  // It gets the victims and promises of the plan in progress.

  /// The time from which limits count. `now` is a little later in an engine without a clock.
  std::int64_t time() const {
    return std::max<std::int64_t>(0, options->now != INT64_MIN ? options->now : now);
  }

  QuotaRule rule() const {
    return options->ignore_quota ? QuotaRule::kIgnore : QuotaRule::kAvailable;
  }
  std::int64_t clock() const { return options->clock ? options->clock() : 0; }
};

}  // namespace tessera::core
