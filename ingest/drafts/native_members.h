// SPDX-License-Identifier: Apache-2.0
// Which jobs and pods name a PodGroup of scheduling.k8s.io, and whether a job or its PodGroup
// stands for the gang that they form. OwnerForest asks this before it builds its trees.
#pragma once

#include <set>
#include <string_view>

#include "ingest/drafts/workload_kind.h"

namespace tessera::ingest {

inline constexpr std::string_view kNativeApiGroup = "scheduling.k8s.io";

/// This is also true for a CompositePodGroup.
inline bool is_native_group(const ObjectHeader& header) {
  return header.group == kNativeApiGroup && header.kind.ends_with("PodGroup");
}

/// Returns the PodGroups that a pod or the pod templates of a job name. For a pod, `job` is null.
std::set<std::string_view> named_native_groups(const ObjectHeader& header, const JobObject* job);

/// A job stands for the gang if it has a queue or a topology request to add to its PodGroup.
bool leads_its_native_group(const JobObject& job);

}  // namespace tessera::ingest
