// SPDX-License-Identifier: Apache-2.0
#include "server/scheduler/life_event.h"

#include <algorithm>
#include <memory>

namespace tessera::server {

using live::may_run;

std::string_view LifeEvent::name() const {
  return what == What::kAdmit ? "admit" : what == What::kEvict ? "evict" : "end";
}

std::vector<LifeEvent> life_events(const live::GangPtr& before, const live::GangPtr& after,
                                   std::uint64_t seq, bool in_cluster) {
  using enum LifeEvent::What;
  std::vector<LifeEvent> events;
  if (!after || after->finished()) {
    if (before && before->admissions > 0 && !before->finished() && !(after && after->replaced))
      events.push_back({2 * seq, kEnd, after ? after : before});
    return events;
  }
  const bool admitted = !before || after->admissions != before->admissions;
  const bool is_kueues = in_cluster && after->stored;
  const bool keeps = may_run(before) && may_run(after) &&
                     (!admitted || is_kueues || (after->since == before->since && !after->theirs));
  if (may_run(before) && !keeps) {
    auto evicted = std::make_shared<core::WorkloadState>(*before);
    evicted->evicting = true;
    evicted->eviction = after->eviction.value_or(is_kueues ? core::EvictionReason::kWithdrawn
                                                           : core::EvictionReason::kRequested);
    evicted->version = seq;
    events.push_back({2 * seq, kEvict, std::move(evicted)});
    if (after->preempted) {
      events.back().preemptor = after->preempted->workload;
      events.back().is_displaced = after->preempted->reason == core::PreemptionReason::kRepair;
    }
  }
  if (may_run(after) && (!keeps || admitted)) {
    const std::int64_t waited = before && !before->admission ? after->since - before->since : 0;
    events.push_back({2 * seq + 1, kAdmit, after, keeps, std::max<std::int64_t>(0, waited)});
  }
  return events;
}

}  // namespace tessera::server
