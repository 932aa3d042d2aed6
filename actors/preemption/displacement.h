// SPDX-License-Identifier: Apache-2.0
// Displacement: a large gang that has lost a node evicts smaller gangs of any queue, whatever the
// quotas and policies of the queues (docs/guide/long-jobs.md).
//
// `protected_gpus` is always the value of `replacement.protectedGpus`.
#pragma once

#include <memory>
#include <string>

#include "actors/preemption/rules.h"

namespace tessera::core {

/// Returns true if the gang may displace others once it has lost a node.
bool may_displace(const Workload& gang, std::int64_t protected_gpus);

/// Returns false if the victim is safe from the gang, wherever and whenever it runs.
bool is_displaceable(const Workload& victim, const Workload& gang, std::int64_t protected_gpus);

struct DisplacementTerms {
  std::int64_t protected_gpus = 0;
  bool kai_reclaims = false;              // The profile has KAI's action reclaim.
  const KaiShares* kai_shares = nullptr;  // It is null if there are no KAI Queues.
  /// The rules lower this to the time from which they may evict a further gang.
  std::int64_t* retry_at = nullptr;
  bool has_fair_sharing = false;
  /// The rules set this if they spare a gang because it could reclaim.
  bool* spares_owner = nullptr;
};
/// `policy` may be null. The gangs that only those rules allow are the last candidates.
std::unique_ptr<Rules> displacement_rules(const Contest& contest, const DisplacementTerms& terms,
                                          std::unique_ptr<Rules> policy);

/// Says why the setting has no effect in this cluster, or returns an empty text. The value of a
/// built-in profile gets no warning.
std::string displacement_warning(const Inventory& cluster, std::int64_t protected_gpus);

}  // namespace tessera::core
