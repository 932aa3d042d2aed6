// SPDX-License-Identifier: Apache-2.0
// FairUse: the block admissionFairSharing of the configuration (docs/guide/fair-use.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "config/server_settings.h"
#include "model/use_ledger.h"

namespace tessera::config {

struct FairUse {
  std::int64_t half_life = kNanosPerSecond * 3600 * 168, look_ahead = kNanosPerSecond * 300;
  std::map<std::string, std::int64_t> resource_weights = {{"nvidia.com/gpu", core::kUseUnit}};
  bool across_queues = false;

  /// Returns a sentence if these settings remember no use, and otherwise an empty text.
  std::string caveat() const;

  friend bool operator==(const FairUse&, const FairUse&) = default;
};

/// This is said where the queues are not known.
inline constexpr const char* kOnlyScopedQueues =
    "without admissionFairSharing.acrossQueues, past use orders only the LocalQueues of a "
    "ClusterQueue that has an admissionScope";

}  // namespace tessera::config
