// SPDX-License-Identifier: Apache-2.0
// What the engine has decided in an instant, as those who start pods must see it.
//
// An eviction is left out too if the preemptor starts in the room that a withdrawal has freed, or
// is withdrawn itself. In the simulator, pods can end without a grace period. It reports their end
// without advancing the time, which continues the instant.
#pragma once

#include <memory>
#include <vector>

#include "model/cycle_record.h"

namespace tessera::core {

using CycleRecords = std::vector<std::shared_ptr<const CycleRecord>>;

/// Returns the records of whole instants without the admissions that a later record withdraws, and
/// without their releases. A gang that a later record spares is no victim.
CycleRecords without_withdrawn(CycleRecords records);

}  // namespace tessera::core
