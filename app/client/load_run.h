// SPDX-License-Identifier: Apache-2.0
// Runs the open loop of a load test over HTTP, and deletes each Job after its time.
//
// Each connection has a thread, and the calling thread deletes. It ends early at an Interruption.
#pragma once

#include "app/client/load_objects.h"
#include "app/client/open_loop.h"

namespace tessera::app {

/// `hold`: nanoseconds from the answer to a Job until its deletion. Throws a CommandError if Jobs
/// cannot be deleted.
LoadFigures offer_load(Remote& remote, LoadObjects& objects, const LoadPlan& plan,
                       std::int64_t hold, int connections, Progress& progress);

}  // namespace tessera::app
