// SPDX-License-Identifier: Apache-2.0
#include "actors/timeline/due_times.h"

#include <algorithm>

namespace tessera::core {

DueTimes::DueTimes(config::Profile profile, std::span<const topology::NodeRecord> nodes)
    : profile_(std::move(profile)) {
  if (!enabled()) return;
  for (const topology::NodeRecord& node : nodes) note(node);
}

void DueTimes::note(const topology::NodeRecord& node) {
  if (!enabled()) return;
  // The bound keeps the sum of a million nodes within 64 bits.
  const std::int64_t gpus = std::clamp<std::int64_t>(
      node.usable() ? node.allocatable.get(topology::gpu_resource()) : 0, 0, INT32_MAX);
  gpus_ += gpus - std::exchange(by_node_[node.name], gpus);
}

void DueTimes::forget(Symbol node) {
  if (const auto known = by_node_.extract(node)) gpus_ -= known.mapped();
}

std::int64_t DueTimes::of(const Workload& workload, std::int64_t since) const {
  __extension__ using Wide = __int128;
  if (!enabled()) return INT64_MIN;
  Wide due = Wide{since} + profile_.no_limit_delay;
  if (workload.limit > 0) {
    const std::int64_t gpus = workload.total_gpus(), all = std::max<std::int64_t>(1, gpus_);
    due = Wide{since} + Wide{workload.limit} * profile_.limit_weight +
          Wide{workload.limit} * profile_.work_weight * std::min(gpus, all) / all -
          (gpus > profile_.large_gpus ? profile_.head_start : 0);
  }
  if (profile_.max_delay > 0) due = std::min(due, Wide{since} + profile_.max_delay);
  return static_cast<std::int64_t>(std::clamp<Wide>(due, INT64_MIN + 1, INT64_MAX));
}

}  // namespace tessera::core
