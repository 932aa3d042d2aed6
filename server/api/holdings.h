// SPDX-License-Identifier: Apache-2.0
// What the paths /assignment and /pods say of a gang. Pure.
#pragma once

#include <string>
#include <string_view>

#include "server/api/api_error.h"
#include "server/objects/workload_store.h"

namespace tessera::api {

/// `kind: Assignment`, with the Workload's `admission`; that is null while it holds nothing.
std::string assignment_text(const live::GangPtr& gang, std::string_view api_version);
/// `kind: PodPlacementList`: name, group, rank and domain of each pod that has a place, and the
/// `node` where hosts are the leaves. 413 for more than a million pods.
Answer<std::string> pods_text(const core::WorkloadState& gang);

}  // namespace tessera::api
