// SPDX-License-Identifier: Apache-2.0
// The words and the table of preemptions.
#pragma once

#include <span>
#include <string>

#include "actors/explain/cluster_view.h"
#include "model/preemption.h"

namespace tessera::output {

/// "evicts 2 gangs, 13 pods: job/a, job/b", or whom the gang waits for.
std::string preempting_text(const core::Preemption& preemption);
/// "ml/job-a and ml/job-b have ended". Long lists are cut.
std::string awaited_text(const core::Promise& promise);
/// The same for a reader who may see only the names of that namespace.
std::string awaited_text(core::Promise promise, const std::string& namespace_name);
/// "evicted for job/llm (InCohortReclamation)"
std::string evicted_text(const std::string& origin, core::PreemptionReason reason,
                         bool is_successor = false);
/// Returns whole sentences. A text that is stored gets no `now_seconds`, and has a date for an age.
std::string predecessor_text(const core::Predecessor& predecessor,
                             std::optional<std::int64_t> now_seconds = std::nullopt);
/// A line for each, of a gang that still holds its room.
std::string victim_lines(const core::ClusterView& cluster,
                         std::span<const core::Eviction> evictions);
/// Five names at most, of which the last may be "3 more".
std::vector<std::string> first_few(std::vector<std::string> names);
/// "job/a, job/b". Long lists are cut.
std::string victims_text(const std::vector<std::shared_ptr<const core::Workload>>& victims);
/// Kueue's message of the conditions Evicted and Preempted.
std::string kueue_eviction_text(const core::ClusterView& cluster, const core::Eviction& eviction);

/// EVICTED QUEUE PODS GPUS PRIORITY RAN BY REASON
std::string eviction_table(const core::ClusterView& cluster, std::span<const core::Eviction> all,
                           bool headers);

/// Of the evictions that the run began. A gang that two preemptors chose in turn counts once.
struct EvictionTotals {
  std::int64_t gangs = 0, pods = 0, gpus = 0;
  double lost_gpu_seconds = 0;
};
EvictionTotals total(std::span<const core::Eviction> all);
/// "evicts 2 gangs, 52 GPUs, 105 GPU-hours of work"
std::string totals_text(const EvictionTotals& totals);

}  // namespace tessera::output
