// SPDX-License-Identifier: Apache-2.0
// Writes a pod set as an entry of spec.podSets[] of a Kueue Workload: one container with the
// effective request, the node filters and the topology request.
//
// Reading the entry back gives the same pod set. Images, environment and arguments are never kept,
// so they are never printed.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "model/assignment.h"
#include "model/workload.h"
#include "output/json/assignment_json.h"
#include "solver/gang/gang.h"

namespace tessera::output {

/// `layer_list`: also a single layer of slices is written as a list.
nlohmann::ordered_json pod_set_json(const solver::PodSet& pod_set, bool layer_list = false);

nlohmann::ordered_json toleration_json(const topology::Toleration& toleration);

/// spec.priorityClassRef
nlohmann::ordered_json priority_class_json(const core::Workload& workload);

/// {"cpu": "flavor", ...}
nlohmann::ordered_json flavors_json(const core::ResourceFlavors& flavors);

/// {"cpu": "1500m", ...}
nlohmann::ordered_json amounts_json(const topology::Amounts& amounts);

/// status.admission
nlohmann::ordered_json admission_json(const core::Admission& admission, AssignmentVersion version,
                                      SliceForm form = SliceForm::kByHostnamePrefix);

}  // namespace tessera::output
