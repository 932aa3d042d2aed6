// SPDX-License-Identifier: Apache-2.0
// What the queues of a Kubernetes cluster hold, as its Gangs and Kueue's Workloads record it.
#pragma once

#include "app/client/remote.h"

namespace tessera::app {

/// Returns the QueueUsageList that a server has at /-/usage.
api::Json cluster_usage(Remote& cluster);

}  // namespace tessera::app
