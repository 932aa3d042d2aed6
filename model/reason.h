// SPDX-License-Identifier: Apache-2.0
// Reason: why a workload is not placed; a closed list, the same in tables,
// conditions, metrics and JSON.
#pragma once

#include <span>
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
  kLocality,
  kQuotaKept,
  kInvalid,
  // Only a Gang in a cluster has these.
  kBypassed,
  kPartial,
  kUnbound,
  kPodsNotReady,
  kTerminating,
  kPreempted,
  kShrinking,
  kEnd,  // This is not a reason, but their number.
};

struct ReasonRow {
  Reason reason = Reason::kNone;
  /// `kueue` has the closest condition reasons of Kueue, and `slurm` the closest code of squeue.
  std::string_view name, kueue, slurm, meaning;
};
/// Returns a row for each reason, in the order of the enum.
std::span<const ReasonRow> reason_rows();
const ReasonRow& row_of(Reason reason);

/// "TopologyFit", "Quota", ...; kNone is "-".
inline std::string_view reason_name(Reason reason) { return row_of(reason).name; }
inline std::string_view reason_meaning(Reason reason) { return row_of(reason).meaning; }
/// Returns kNone for any other name, such as that of an eviction.
Reason reason_named(std::string_view name);

/// The four words of a result.
enum class Outcome { kPlaced, kWaits, kNever, kInvalid };
std::string_view outcome_name(Outcome outcome);

}  // namespace tessera::core
