// SPDX-License-Identifier: Apache-2.0
// Counts what pods need besides their containers' requests (ingest/objects/pod_needs.h), once every
// object is read: devices as resources, and channels, ports and anti-affinity as node locks.
//
// Called by Batch. Under a profile without podConstraints nothing is counted, and the phrases that
// say so stay.
#pragma once

#include <span>
#include <string_view>

#include "config/settings.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

/// Makes the index of the devices that the context has read, and adds them to its nodes.
void settle_devices(ReadContext& context, const config::Settings& settings);

/// Adds to the requests of the bound pods of the context. Call it once, before they are linked.
void count_needs_of_pods(ReadContext& context, const config::Settings& settings);

/// Adds to the settled requests of a workload, and to its topology request.
void count_needs(const ReadContext& context, const config::Settings& settings,
                 core::Workload& workload);

/// Workloads that name one unallocated ResourceClaim share a node, but each is charged its devices.
/// So each gets a warning.
void note_shared_claims(const ReadContext& context, std::vector<core::Workload>& workloads);

/// Adds the needs of the pod of that name to its shape, and sets its quota. Its pod set has `pods`.
void add_needs(const ReadContext& context, const config::Settings& settings,
               const core::Workload& workload, const PodNeeds& needs, const std::string& pod,
               std::int64_t pods, core::PodShape& shape);

/// The first object that a claim of the workload names and that is missing, such as
/// "ResourceClaimTemplate gpus". Empty: none.
std::string_view missing_claim(const core::Workload& workload);

}  // namespace tessera::ingest
