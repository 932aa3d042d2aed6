// SPDX-License-Identifier: Apache-2.0
// Runs the open loop of a load test over HTTP, and deletes each gang when its run is over.
//
// Each connection has a thread, another one watches the Workloads, and the calling thread deletes
// gangs and changes nodes. It ends early at an Interruption.
#pragma once

#include <optional>

#include "app/console/command_error.h"
#include "app/loadtest/load_objects.h"
#include "app/loadtest/open_loop.h"

namespace tessera::app {

struct LoadResult {
  LoadFigures figures;
  std::optional<CommandError> fault;  // The server failed to end a gang or to change a node.
};

/// After the last gang of a trace, it goes on while gangs wait, for at most as long again. Without
/// a fault, it leaves no gang on the server.
LoadResult offer_load(Remote& remote, const TestInput& input, const LoadPlan& plan, int connections,
                      Progress& progress);

}  // namespace tessera::app
