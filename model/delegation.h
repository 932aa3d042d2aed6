// SPDX-License-Identifier: Apache-2.0
// Delegated queues: ClusterQueues of Kueue for which Tessera decides (docs/guide/migration.md).
#pragma once

#include <string_view>

#include "model/inventory.h"

namespace tessera::core {

/// No namespace has this label, so Kueue admits nothing in a queue that selects it.
inline constexpr std::string_view kDelegationMark = "tessera.dev/scheduler";
/// In a cluster, a flavor without a topology gets this one, which has only hosts.
inline constexpr std::string_view kAddedTopology = "tessera.dev/hosts";
/// The queue without limits for gangs whose quota a Workload of Kueue already holds.
inline constexpr std::string_view kPrepaidQueue = "admitted-by-kueue";

/// The values of the annotation `tessera.dev/scheduled` on the connector's copy of a Workload.
inline constexpr std::string_view kDelegatedWorkload = "delegated", kKueuesWorkload = "kueue";

inline bool is_mark(const topology::LabelRequirement& rule) {
  return rule.key.view() == kDelegationMark && rule.op == topology::LabelOperator::kIn &&
         rule.values.size() == 1;
}

/// Returns the name of the scheduler that the queue is delegated to, or an empty text.
inline std::string_view delegate_of(const ClusterQueueRecord& queue) {
  if (!queue.namespace_selector) return {};
  for (const topology::LabelRequirement& rule : queue.namespace_selector->requirements) {
    if (is_mark(rule)) return rule.values[0].view();
  }
  return {};
}

/// In a delegated queue, a flavor without a topology assigns no nodes, as in Kueue. In a cluster,
/// every other queue has PlanQueue::topology_only.
inline bool gives_only_quota(const FlavorRecord& flavor, bool topology_only) {
  return !topology_only && flavor.topology == kAddedTopology;
}

}  // namespace tessera::core
