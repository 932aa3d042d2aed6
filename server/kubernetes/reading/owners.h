// SPDX-License-Identifier: Apache-2.0
// What the owner references of an object mean for its gang. Any thread may call these functions.
#pragma once

#include "model/document/value.h"
#include "server/kubernetes/ports/resource.h"

namespace tessera::kubernetes {

/// Returns null for a kind that Tessera does not read.
const live::ApiKind* kind_named(std::string_view api_version, std::string_view kind);
/// The pod of a controller that Tessera knows nothing of is a gang of its own.
bool has_unknown_controller(reader::Value pod);
/// An owner reference may only tie two lifetimes together. Such an object is a workload of its own.
bool is_made_by_its_owner(const Resource& resource, reader::Value object);

}  // namespace tessera::kubernetes
