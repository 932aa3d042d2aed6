// SPDX-License-Identifier: Apache-2.0
// Reads the state from a Kubernetes cluster, for --live and --kubeconfig.
//
// Main thread only. Every failure is thrown as a CommandError.
#pragma once

#include <string>

#include "app/console/messages.h"
#include "app/console/terminal.h"
#include "ingest/load/load.h"
#include "server/kubernetes/ports/kubeconfig.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::app {

/// Which cluster to read.
struct LiveFlags {
  bool live = false;
  std::string kubeconfig, context;
  /// A Gang says what its job holds, but not what the job asks of the topology and of its nodes.
  /// Without Gangs, a running job keeps its whole request, and its bound pods hold the nodes.
  bool reads_gangs = true;
  std::string lease = "tessera-system/tessera";

  bool is_given() const { return live || !kubeconfig.empty() || !context.empty(); }
};

/// Like kubectl, it uses the service account of its pod if there is no kubeconfig.
kubernetes::Access access_of(const LiveFlags& flags);
/// Returns why the queues could not be read, or an empty text.
std::string read_live(const LiveFlags& flags, ingest::Loader& loader, Progress& progress,
                      Messages& messages);

/// Throws a UsageError if --lease is not a valid name.
kubernetes::Name lease_of(const LiveFlags& flags);

}  // namespace tessera::app
