// SPDX-License-Identifier: Apache-2.0
// What the pods of exclusive LeaderWorkerSets and JobSets mean for other workloads.
//
// Called by the linking step. Both controllers copy their exclusive annotation to each pod, and
// give the pod an anti-affinity, so a bound pod says all that is needed without its owner.
#pragma once

#include <span>
#include <string_view>

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// Fills in the domain that a bound pod owns, if its annotations name one.
void read_exclusive_label(const ObjectHeader& pod, core::PodRecord& record);

/// The anti-affinity also holds between an exclusive set and a set of the same kind that is not
/// exclusive, which placement does not honour. Warns of each `waiting` workload (positions in
/// Inventory::workloads) that has such a neighbour.
void warn_of_exclusive_neighbours(ReadContext& context, std::span<const std::size_t> waiting);

}  // namespace tessera::ingest
