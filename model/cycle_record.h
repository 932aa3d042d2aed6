// SPDX-License-Identifier: Apache-2.0
// CycleRecord: what one cycle took in and decided.
//
// Made by the coordinator, and never changed once it is handed out. The rolling
// hash is made over the canonical text of what all cycles decided (record_text.h).
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/admitted.h"
#include "model/attempt.h"
#include "model/cycle_number.h"
#include "model/input.h"
#include "model/life_change.h"
#include "model/preemption.h"
#include "model/replacement.h"
#include "model/use_ledger.h"

namespace tessera::core {

/// A workload that was looked at and not admitted.
struct RefusedWorkload {
  GangId gang{};
  std::shared_ptr<const Workload> workload;
  std::string cluster_queue;
  Attempt attempt;                // its evaluation; not judged yet (Waits or Never)
  Reason reason = Reason::kNone;  // why it was not evaluated, or lost its round
  std::string detail;
  std::optional<RoundOutcome> round;             // only with `rounds: Kueue`
  std::int64_t nanoseconds = 0;                  // of the evaluation
  std::shared_ptr<const Preemption> preemption;  // with the reason kPreempting
  std::uint32_t placed_before = 0;               // workloads placed before it in its cycle
  /// The gang runs. It preempts for further pods, or the room that was held for them has lapsed.
  bool grows = false;
};

/// When the holder of a reservation is to start. That may be overdue.
struct ReservedStart {
  GangId gang{};
  std::int64_t time = 0;
  bool is_guess = false;     // the last gang that it waits for has no limit
  bool needs_guess = false;  // Some gang that it waits for has none.
  friend bool operator==(const ReservedStart&, const ReservedStart&) = default;
};

/// A workload that is known from this cycle on.
struct Submitted {
  GangId gang{};
  std::shared_ptr<const Workload> workload;
};

/// What one cycle decided.
struct CycleRecord {
  CycleNumber cycle = 0;
  std::int64_t now = INT64_MIN;           // of the last Advance
  std::uint64_t first_input = 0;          // the number of the first of `inputs`, from 1
  std::vector<Input> inputs;              // whole, in the order in which they were taken
  std::vector<GangId> finished, evicted;  // in the order in which they happened
  std::vector<LifeChange> changes;        // in the order in which they happened
  std::vector<Replacement> replacements;  // before `admitted`; a failure is told only once
  std::vector<Admitted> admitted;         // in plan order: the prefix that all owners accepted
  std::vector<RefusedWorkload> refused;   // in plan order
  std::uint32_t planned = 0;              // placed by the plan, also behind that prefix
  /// Of all holders, if that is news. They follow from the state, so they are no decision.
  std::optional<std::vector<ReservedStart>> starts = {};
  /// These admitted gangs could not grow. It is filled only with EngineOptions::explains_growth.
  std::vector<RefusedWorkload> not_grown = {};
  std::optional<UseRecord> use = {};  // It has the changes of the ledger of use.
  /// These gangs have passed their time limit, and a waiting gang could start without them.
  std::vector<GangId> overdue = {};

  /// The number of the last input; below `first_input`: there is none.
  std::uint64_t last_input() const { return first_input + inputs.size() - 1; }
  /// The gangs that are known from this cycle on, with their ids.
  std::vector<Submitted> submitted() const;
};

/// Lower-case hex.
std::string hash_text(const std::array<std::uint8_t, 32>& hash);

}  // namespace tessera::core
