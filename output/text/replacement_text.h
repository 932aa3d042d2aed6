// SPDX-License-Identifier: Apache-2.0
// Broken hosts and their replacement in words: warnings, the line of `explain`, and the table of
// `schedule --replace`. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "actors/engine/offline_scheduler.h"
#include "actors/explain/broken_gangs.h"
#include "output/text/decision_table.h"
#include "output/text/rejection_text.h"

namespace tessera::output {

using Replaced = core::OfflineScheduler::Replaced;

/// "2 admitted gangs have 6 pods on broken nodes: job/a 4 on n5 (not ready), ..."
std::string broken_warning(const core::Inventory& inventory,
                           std::span<const core::BrokenGang> gangs);
/// "broken  4 of 64 pods: n5 not ready since 4m", with the end of the line. Empty if the workload
/// has no such pod. `now_seconds` 0: no ages.
std::string broken_line(const core::Inventory& inventory, std::size_t workload,
                        std::int64_t now_seconds);

/// NodeHealth, or TopologyFit for a second pass.
core::Reason failure_reason(const core::Replacement& replacement);

/// Where the pods go: "nvl-1: gb-r01-n18".
std::string targets_text(const core::ClusterView& cluster, const core::Replacement& replacement,
                         const DecisionTableOptions& options);
/// REPLACED QUEUE PODS FROM TO KEPT
std::string replacement_table(const core::ClusterView& cluster, std::span<const Replaced> all,
                              const DecisionTableOptions& options);
/// The rows of write_pod_table() for the pods that move.
void add_moved_pods(const core::ClusterView& cluster, std::span<const Replaced> all,
                    const AddRow& add_row);

}  // namespace tessera::output
