// SPDX-License-Identifier: Apache-2.0
// The field status.admission of a Gang (docs/reference/kubernetes.md). These functions are pure.
#pragma once

#include "model/gang_order.h"
#include "model/workload_state.h"
#include "server/kubernetes/reading/node_room.h"

namespace tessera::kubernetes {

/// The names of the nodes are left out if etcd could not store them.
std::string admission_text(const core::WorkloadState& gang, const NodeRoom& nodes);
/// Returns the shorter form that requeueState has.
std::string part_text(const core::Admission& admission);

/// Reads the field `admission` of a map. Returns null if it cannot be read.
std::shared_ptr<core::Admission> admission_in(reader::Value parent);
/// Returns nothing for a Gang of version 0.6.
std::optional<core::AdmittedTerms> terms_in(reader::Value admission);
/// Version 0.6 recorded only the usage of whole pod sets. This gives them slots that are charged as
/// much, even if the template has changed since.
void infer_slots(const core::Workload& workload, core::Admission& admission);

}  // namespace tessera::kubernetes
