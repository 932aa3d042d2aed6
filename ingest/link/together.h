// SPDX-License-Identifier: Apache-2.0
// Topology requests that follow from what pods need: from required pod affinity, and from the
// channel of a ComputeDomain.
//
// Called by count_needs() (claims.h). A flat gang becomes a gang tree if several of its pod sets
// must share a domain.
#pragma once

#include <map>
#include <string>

#include "ingest/link/regroup.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// By a node label, or by the name of a ComputeDomain.
using PodSetsByName = std::map<std::string, PodSetNameSet>;

/// The pod sets of each label must share one domain of it. A gang that could be split becomes
/// Invalid if that cannot be required. Returns false if a label is left without effect.
bool require_levels(const ReadContext& context, const PodSetsByName& labels,
                    core::Workload& workload);

/// Unless the gang has a topology request, the pod sets of each ComputeDomain prefer one NVLink
/// domain. See Workload::compute_domain.
void prefer_nvlink_domains(const core::Inventory& inventory, const PodSetsByName& domains,
                           core::Workload& workload);

/// Unless the gang has a topology request, the pod sets of the finest label prefer one domain of
/// it. Returns false if that has no effect.
bool prefer_finest_level(const ReadContext& context, const PodSetsByName& labels,
                         core::Workload& workload);

}  // namespace tessera::ingest
