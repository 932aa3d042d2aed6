// SPDX-License-Identifier: Apache-2.0
// What an order of the Kubernetes connector does to one gang. The engine carries out evictions.
#pragma once

#include "model/gang_order.h"
#include "model/workload_state.h"

namespace tessera::live {

/// Returns false if the order was made for another gang or another admission.
bool is_current(const auto& order, const core::WorkloadState& gang) {
  return gang.workload->uid == order.uid && gang.admissions == order.admissions && !gang.finished();
}
/// Returns true if the order is current, and the gang is still in the phase that it was made for.
bool applies_to(const core::GangOrder& order, const core::WorkloadState& gang);
void follow_order(const core::GangOrder& order, core::WorkloadState& gang, std::int64_t now);

}  // namespace tessera::live
