// SPDX-License-Identifier: Apache-2.0
// What an admitted gang takes over when its objects ask for another number of pods. Pure.
#pragma once

#include "model/gang_seat.h"
#include "model/workload_state.h"

namespace tessera::live {

/// Counts the running and the waiting pods of a leaf group.
std::int64_t members_of(const solver::Gang& gang, const solver::GangGroup& group);

/// `kept` gets the pod sets and groups of `read`. Those that it had keep their requests and
/// filters. False: nothing has changed.
bool resize(core::Workload& kept, const core::Workload& read);

/// `kept` gets the pod sets and groups of `read` with their requests, as a forecast of new pods. It
/// keeps the levels that it was admitted with.
void follow_template(core::Workload& kept, const core::Workload& read);

/// Returns true if the admitted gang may still grow, and its forecast differs from this pod.
bool corrects_forecast(const core::GangSeat& pod, const core::WorkloadState& gang);

/// `kept` gets the pods by which a group of `read` is larger. Any other new pod takes the place of
/// one that has ended. False: nothing has changed.
bool add_new_members(core::Workload& kept, const core::Workload& read);

}  // namespace tessera::live
