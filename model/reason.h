// SPDX-License-Identifier: Apache-2.0
// Reason: why a workload is not placed; a closed list, the same in tables,
// conditions, metrics and JSON.
#pragma once

#include <string_view>

namespace tessera::core {

enum class Reason {
  kNone,
  kTopologyFit,
  kQuota,
  kQuotaParent,
  kQueueMissing,
  kQueueStopped,
  kFragmented,
  kNodeHealth,
  kTaint,
  kAffinity,
  kNodeSelector,
  kFlavor,
  kTopologyMissing,
  kExclusive,
  kSpread,
  kMinMembers,
  kBehindHead,
  kDeferred,  // never given; the name stays in the API
  kBudget,
  kNamespace,
  kInactive,
  kGated,
  kAdmissionCheck,
  kBackoff,
  kLimitRange,
  kPreempting,
  kReserved,
  kPatience,
  kInvalid,
};

/// "TopologyFit", "Quota", ...; kNone is "-".
std::string_view reason_name(Reason reason);

/// The four words of a result.
enum class Outcome { kPlaced, kWaits, kNever, kInvalid };
std::string_view outcome_name(Outcome outcome);

}  // namespace tessera::core
