// SPDX-License-Identifier: Apache-2.0
// Says why a workload is placed where it is, or why it is not placed: the text of `explain`.
// output/json/explanation_json.h says the same as JSON.
#pragma once

#include <cstdint>
#include <string>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "model/decision.h"
#include "output/text/wait_record.h"

namespace tessera::output {

struct ExplanationOptions {
  bool fold_hosts = true;
  bool node_names = false;             // -o wide
  bool verbose = false;                // It adds failed remedies, full hosts and Kueue's message.
  std::int64_t now_seconds = 0;        // for ages; 0: no ages
  const WaitRecord* record = nullptr;  // If it is set, it gives the first line and the reason.
  std::string why_unscheduled =
      {};  // This is a sentence about a job of a cluster that has no Gang.
};

/// The lines that `tessera explain` prints. `evidence` includes remedies.
std::string explanation_text(const core::ClusterView& cluster, const core::Decision& decision,
                             const core::Evidence& evidence, const ExplanationOptions& options);

/// Returns the lines for a workload of which there is no evidence.
std::string explanation_text(const WaitRecord& record, const core::Competition& competition);

/// "4 pods of 4 nvidia.com/gpu, 32 cpu, 200Gi memory; required rack; slices of 16 at rack"
std::string asks_text(const solver::PodSet& pod_set, const topology::TopologySpec* topology);

/// Returns the gang with the levels that applied to it, which its ComputeDomain can change.
solver::Gang gang_as_planned(const core::Workload& workload, const core::Evidence& evidence);

}  // namespace tessera::output
