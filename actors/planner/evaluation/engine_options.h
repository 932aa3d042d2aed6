// SPDX-License-Identifier: Apache-2.0
// EngineOptions: how one engine plans: the profile, and what only its driver may choose.
//
// A plain value, given once when an engine is made. Threads, clock and shard level change no
// answer.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/fair_use.h"
#include "config/profile.h"
#include "model/budget_counts.h"

namespace tessera::core {

struct EngineOptions {
  config::Profile profile = {};
  std::vector<config::FairStrategy> fair_sharing = {};  // empty: it is off
  bool ignore_quota = false;
  bool provisions = true;        // false: no admission check delays a topology
  int rounds = 0;                // --rounds N; 0: until quiescent
  bool ends_evictions = false;   // --evict
  std::int64_t now = INT64_MIN;  // of an engine that is never told the time
  bool live = false;             // nodes, pods and definitions may change while it runs
  bool predicts = false;  // No pod starts by its answers, so they may leave pods without nodes.
  std::string shard_level = {};  // empty: chosen by ShardLayout; no answer depends on it
  int solver_threads = 0;        // 0: as many as there are cores; no answer depends on it
  /// solver::IndexLimits::parallel_leaves; nothing: the default there. No answer depends on it
  /// either.
  std::optional<std::uint32_t> parallel_leaves = {};
  std::int64_t (*clock)() = nullptr;  // nanoseconds, for figures only; decisions never depend on it
  bool explains_growth = false;  // Records say why gangs cannot grow. No decision depends on it.
  std::optional<config::FairUse> fair_use = {};
  std::shared_ptr<const UseLedger> past_use = {};  // The ledger starts empty if this is null.
  BudgetCountsPtr budget_counts = std::make_shared<BudgetCounts>();
  /// Hopeless and repeated searches for victims are left out. No decision depends on it.
  bool skips_searches = true;
};

}  // namespace tessera::core
