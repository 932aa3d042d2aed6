// SPDX-License-Identifier: Apache-2.0
// Writes the past use of queues and cohorts as `kind: RecentUseList`.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>

#include "model/use_ledger.h"

namespace tessera::output {

nlohmann::ordered_json account_json(const core::AccountShare& share);
nlohmann::ordered_json recent_use_json(std::span<const core::AccountShare> shares);

}  // namespace tessera::output
