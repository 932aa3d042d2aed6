// SPDX-License-Identifier: Apache-2.0
// An admitted gang that asks for another number of pods. It gives back the surplus at once, and
// gets further pods by growth (wants_more.h). Pure.
#pragma once

#include <set>

#include "model/workload.h"

namespace tessera::core {

/// True if the pod sets and groups that both have differ in nothing but their number of pods.
bool differs_only_in_size(const Workload& a, const Workload& b);

/// A gang at its minimum size may be flat, and a tree above it. A pod set can have another name in
/// each form. Returns the admission of `before` with the names of `after`.
Admission with_new_names(const Workload& before, const Workload& after, Admission held);

/// What `workload` keeps of `held`: the lowest ranks. It has an entry for each of its pod sets, in
/// their order.
Admission cut_to(const Workload& workload, const Admission& held);

/// Returns the assignment without the pods of these ranks. The later ranks move up.
PodSetAssignment without_ranks(const PodSetAssignment& held, const std::set<std::int64_t>& ranks);

}  // namespace tessera::core
