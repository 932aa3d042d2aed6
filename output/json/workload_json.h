// SPDX-License-Identifier: Apache-2.0
// Writes decisions as Kueue Workload objects: `schedule -o json` prints them, and every command
// reads them back.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "model/decision.h"
#include "model/replacement.h"
#include "output/json/assignment_json.h"

namespace tessera::output {

struct WorkloadJsonOptions {
  AssignmentVersion version = AssignmentVersion::kV1Beta2;
  std::string now;  // RFC 3339, lastTransitionTime of the conditions
  /// Loaded::kept_fields, which outlives the call; null: none.
  const std::map<std::string, std::string>* kept_fields = nullptr;
  SliceForm form = SliceForm::kByHostnamePrefix;
};

/// The Workload without its status. `kept`: metadata and spec that its object says besides.
nlohmann::ordered_json request_json(const core::Workload& workload, AssignmentVersion version,
                                    nlohmann::ordered_json& kept);

/// One Workload (v1beta1 or v1beta2). A placed workload has status.admission and the conditions
/// QuotaReserved and Admitted. A refused one has QuotaReserved False and the annotation
/// tessera.dev/explanation. `evidence`: that of the refusal, without remedies; of a placed gang
/// tree, why groups were left out.
nlohmann::ordered_json workload_json(const core::ClusterView& cluster,
                                     const core::Decision& decision, const core::Evidence& evidence,
                                     const WorkloadJsonOptions& options);

/// An admitted Workload of the input that is to be evicted. `evictions`: its own, at least one.
nlohmann::ordered_json victim_workload_json(const core::ClusterView& cluster,
                                            std::span<const core::Eviction> evictions,
                                            const WorkloadJsonOptions& options);
/// An admitted Workload after the search for the pods that it lacks. `workload`: as in Decision.
nlohmann::ordered_json replaced_json(const core::ClusterView& cluster, std::size_t workload,
                                     const core::Replacement& replacement,
                                     const WorkloadJsonOptions& options);

}  // namespace tessera::output
