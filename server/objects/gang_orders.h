// SPDX-License-Identifier: Apache-2.0
// What an order of the Kubernetes connector does to one gang. The engine carries out evictions.
#pragma once

#include "model/gang_order.h"
#include "model/workload_state.h"

namespace tessera::live {

/// Returns false if the order was made for another gang or another admission.
bool applies_to(const core::GangOrder& order, const core::WorkloadState& gang);
void follow_order(const core::GangOrder& order, core::WorkloadState& gang, std::int64_t now);

/// Makes the admission of a gang in a cluster describe each slot, and lists the hosts of open slots
/// as lost.
void settle_slots(core::WorkloadState& gang);

/// Lists as lost the hosts of an admitted gang that Kueue has put into the Workload's
/// unhealthyNodes.
void take_unhealthy_nodes(core::WorkloadState& gang, const core::Workload& workload,
                          std::int64_t now);

/// The gang gives back what it holds.
void release(core::WorkloadState& gang, std::int64_t now);

}  // namespace tessera::live
