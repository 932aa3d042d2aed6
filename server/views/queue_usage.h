// SPDX-License-Identifier: Apache-2.0
// What each queue holds, and what waits in it. Any thread may call.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/views/summary.h"
#include "server/views/watch_cache.h"

namespace tessera::server {

struct QueueUsage {
  /// Engine units. `used` leaves out workloads whose admission checks are not ready.
  struct Quota {
    std::int64_t used = 0, reserved = 0;
    std::optional<std::int64_t> nominal;

    void add(std::int64_t amount, bool may_start);
  };
  void add_nominal(const std::vector<core::ResourceGroup>& groups);
  /// A KAI Queue has one quota for all flavors, which is kept under the flavor "".
  void add_nominal(const core::KaiQueueRecord& queue);

  std::int64_t admitted = 0, waiting_gpus = 0;
  /// The longest wait for room or quota of a gang whose GPUs fit the unused nominal quota began
  /// then.
  std::optional<std::int64_t> waits_within_quota_since;
  std::map<std::string, std::int64_t> pending;                  // by reason
  std::map<std::pair<std::string, std::string>, Quota> quotas;  // by flavor and resource
};
/// Without queues, users choose the names. One that no object could have is shown as "(other)".
const std::string& shown_queue(const std::string& name);
/// By ClusterQueue. Workloads whose queue is missing stand under "". Needs no nodes and no pods.
std::map<std::string, QueueUsage> queue_usage(const ClusterState& state, const Summaries& reasons);
/// The same with the quotas of KAI Queues.
std::map<std::string, QueueUsage> queue_usage_with_kai(const ClusterState& state,
                                                       const Summaries& reasons);
/// Returns the JSON of a QueueUsageList.
std::string usage_list_text(const std::map<std::string, QueueUsage>& queues);

bool any_waits(const ClusterState& state);

}  // namespace tessera::server
