// SPDX-License-Identifier: Apache-2.0
// Preemption: whom a waiting gang evicts, and what it will hold when they are gone. A value, part
// of a refusal in a CycleRecord (docs/guide/preemption.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "model/admitted.h"
#include "model/decision.h"
#include "model/promise.h"

namespace tessera::core {

struct Victim {
  Admitted held;
  PreemptionReason reason = PreemptionReason::kInClusterQueue;
  bool already = false;  // it was being evicted before
  /// Of a consolidation: where it starts again.
  std::shared_ptr<const Promise> promise = {};
  /// The only pods that it loses (surplus.h). Null: it is evicted whole.
  std::shared_ptr<const Admission> shed = {};

  /// What it loses.
  Admitted lost() const { return {held.gang, held.workload, shed ? shed : held.admission, {}}; }
};

/// Admissions of the present instant that a preemptor takes back. No pod has started for them.
struct Withdrawal {
  GangId gang{};
  std::int64_t admissions = 0;  // This many of its latest admissions and growths do not count.
  /// The pods that the gang gives back. It is null if the gang held nothing before the instant.
  std::shared_ptr<const Admission> growth = {};
};

struct Preemption {
  std::vector<Victim> victims;  // none: it only waits for the victims of others
  std::shared_ptr<const Promise> promise;
  std::vector<PodSetDecision> pod_sets;  // the promised admission, on leaves
  bool is_held = false;                  // the promise outlasts its cycle
  bool bounded = false;                  // a smaller set of victims may exist
  std::vector<Withdrawal> withdrawals = {};
};

}  // namespace tessera::core
