// SPDX-License-Identifier: Apache-2.0
// Runs the open loop of a load test over HTTP, and deletes each gang when its run is over.
//
// Each connection has a thread, another one watches the Workloads, and the calling thread deletes
// gangs and changes nodes. It ends early at an Interruption.
#pragma once

#include "app/loadtest/load_objects.h"
#include "app/loadtest/open_loop.h"

namespace tessera::app {

/// After the last gang of a trace, it goes on while gangs wait, for at most as long again. It
/// leaves no gang on the server, or throws a CommandError.
LoadFigures offer_load(Remote& remote, const TestInput& input, const LoadPlan& plan,
                       int connections, Progress& progress);

}  // namespace tessera::app
