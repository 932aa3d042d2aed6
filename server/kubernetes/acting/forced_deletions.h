// SPDX-License-Identifier: Apache-2.0
// Removes the pods that stay Terminating on a dead node, by the rule of Kueue's KEP 6757
// (docs/guide/node-failures.md). The leader calls this every second if
// kubernetes.forceDeleteStuckPods is set.
#pragma once

#include "server/kubernetes/acting/calls.h"
#include "server/kubernetes/acting/pod_requests.h"
#include "server/kubernetes/reading/mirror.h"

namespace tessera::kubernetes {

/// Marks each pod that is due as failed, and deletes those that have ended. Both steps follow from
/// the pod alone, so a new leader continues between them.
void force_stuck_pods(const Mirror& mirror, Calls& calls,
                      const std::function<void(Event)>& announce);

}  // namespace tessera::kubernetes
