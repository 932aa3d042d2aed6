// SPDX-License-Identifier: Apache-2.0
#include "server/service/stall_meter.h"

#include <algorithm>
#include <utility>

#include "model/admitted.h"

namespace tessera::server {
namespace {

/// A gang that has more than its minimum goes on working while a slot is open.
std::int64_t stalled_gpus(const core::WorkloadState& gang) {
  if (core::is_continued(gang.predecessor)) return 0;
  if (!gang.admission) return gang.in_repair ? gang.workload->least_gpus() : 0;
  const core::RepairTerms& terms = gang.facts.repair;
  const bool lacks_node =
      !terms.without_failure && std::any_of(gang.broken.begin(), gang.broken.end(),
                                            [](const core::BrokenHost& each) { return each.lost; });
  if (!lacks_node && !gang.in_repair) return 0;
  const std::int64_t gpus = core::Admitted{{}, gang.workload, gang.admission, {}}.gpus();
  const bool stands_still = gang.in_repair || terms.stage != core::RepairTerms::Stage::kUndamaged ||
                            gpus <= gang.workload->least_gpus();
  return stands_still ? gpus : 0;
}

}  // namespace

void StallMeter::book(Stall& stall, std::int64_t now) {
  if (now <= stall.since) return;
  const auto seconds = static_cast<double>(now - std::exchange(stall.since, now)) / 1e9;
  gpu_seconds_[stall.queue] += seconds * static_cast<double>(stall.gpus);
}

void StallMeter::note(const live::GangPtr& before, const live::GangPtr& after, std::int64_t now) {
  const std::int64_t gpus = after ? stalled_gpus(*after) : 0;
  if (gpus == 0 && stalls_.empty()) return;
  const std::string key = (after ? after : before)->workload->key();
  if (auto ended = stalls_.extract(key)) book(ended.mapped(), now);
  if (gpus > 0) stalls_[key] = {after->cluster_queue, gpus, now};
}

std::map<std::string, double> StallMeter::take(std::int64_t now) {
  for (auto& [key, stall] : stalls_) book(stall, now);
  return std::exchange(gpu_seconds_, {});
}

}  // namespace tessera::server
