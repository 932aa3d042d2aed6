// SPDX-License-Identifier: Apache-2.0
// The input of a load test that runs a trace on a copy of a cluster, with its queues and failures.
#pragma once

#include <memory>

#include "app/console/messages.h"
#include "app/loadtest/load_objects.h"
#include "ingest/load/loaded.h"

namespace tessera::app {

/// Returns when each gang of the trace arrives, if the test runs `speed` times as fast.
std::vector<std::int64_t> arrival_times(const ingest::Loaded& input, double speed);

/// Throws a CommandError if the copy would change how the server places its own gangs.
TestInput cluster_copy(const ServerState& server, const std::string& run,
                       const std::shared_ptr<const ingest::Loaded>& input, double speed,
                       Messages& messages);

}  // namespace tessera::app
