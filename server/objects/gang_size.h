// SPDX-License-Identifier: Apache-2.0
// The largest gang that a cluster can store (docs/reference/limits.md). Its admission names each
// node, and must fit one object of etcd.
#pragma once

#include "server/objects/cluster_objects.h"

namespace tessera::live {

/// By default, etcd takes 1.5 MiB. The margin is for the rest of the Gang.
inline constexpr std::size_t kMostAdmissionBytes = std::size_t{1536 - 24} * 1024;

/// Returns how many of these nodes an admission can name, if so many pods could need more.
std::optional<std::size_t> exceeded_node_limit(std::int64_t pods, const Nodes& nodes);

}  // namespace tessera::live
