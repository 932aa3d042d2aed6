// SPDX-License-Identifier: Apache-2.0
// Reads the objects of Dynamic Resource Allocation: ResourceClaim, ResourceClaimTemplate,
// ResourceSlice, DeviceClass, DeviceTaintRule, and NVIDIA's ComputeDomain.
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

void read_device_class(ReadContext& context, const ObjectHeader& header, reader::Value root);

/// Gives the index the one object of the API group resource.k8s.io that `read` has. If it has none,
/// the object is removed.
void update_index(std::string_view kind, const std::string& namespace_name, const std::string& name,
                  ReadContext read, DeviceIndex& index);

}  // namespace tessera::ingest
