// SPDX-License-Identifier: Apache-2.0
// Whether a gang that was admitted may still grow: it is a gang tree or elastic, and more of its
// pods wait.
//
// Asked by whoever admits a gang or takes a growth back. Pure.
#pragma once

#include "model/workload.h"

namespace tessera::core {

/// `held`: all that the gang holds.
bool wants_more(const Workload& workload, const Admission& held);

/// Returns the pods of each pod set that the gang does not hold. `held` has the gang's order.
std::vector<std::int64_t> missing_pods(const solver::Gang& gang, const Admission& held);

}  // namespace tessera::core
