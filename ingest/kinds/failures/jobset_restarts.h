// SPDX-License-Identifier: Apache-2.0
// What the failure policy of a JobSet does when a pod that never had a node is evicted.
#pragma once

#include <cstdint>

#include "model/document/value.h"

namespace tessera::ingest {

/// Returns how many such evictions the JobSet survives, whichever of its Jobs they fail.
std::int64_t spare_restarts_of(reader::Value jobset);

}  // namespace tessera::ingest
