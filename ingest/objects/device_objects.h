// SPDX-License-Identifier: Apache-2.0
// Reads the objects of Dynamic Resource Allocation: ResourceClaim, ResourceClaimTemplate,
// ResourceSlice, DeviceTaintRule, and NVIDIA's ComputeDomain.
//
// Called through the registry. Devices are counted and not allocated: ingest/link/claims.h turns
// these records into requests of pods and resources of nodes.
#pragma once

#include "ingest/objects/read_context.h"

namespace tessera::ingest {

void read_compute_domain(ReadContext& context, const ObjectHeader& header, reader::Value root);

/// Also reads a ResourceClaimTemplate.
void read_resource_claim(ReadContext& context, const ObjectHeader& header, reader::Value root);

void read_resource_slice(ReadContext& context, const ObjectHeader& header, reader::Value root);

void read_device_taint_rule(ReadContext& context, const ObjectHeader& header, reader::Value root);

inline constexpr std::string_view kChannelDriver = "compute-domain.nvidia.com";

}  // namespace tessera::ingest
