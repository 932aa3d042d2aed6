// SPDX-License-Identifier: Apache-2.0
// FairUse: the block admissionFairSharing of the configuration (docs/guide/fair-use.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "config/server_settings.h"
#include "model/document/value.h"
#include "model/use_ledger.h"

namespace tessera::config {

struct FairUse {
  std::int64_t half_life = kNanosPerSecond * 3600 * 168, look_ahead = kNanosPerSecond * 300;
  std::map<std::string, std::int64_t> resource_weights = {{"nvidia.com/gpu", core::kUseUnit}};
  bool across_queues = false;

  friend bool operator==(const FairUse&, const FairUse&) = default;
};

class ValueReader;
FairUse read_fair_use(ValueReader& from, reader::Value value, const std::string& path);

}  // namespace tessera::config
