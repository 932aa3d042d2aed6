// SPDX-License-Identifier: Apache-2.0
// The tree of cohorts and queues, with what each holds and what waits in it
// (docs/reference/http-api.md). Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "server/views/summary.h"
#include "server/views/watch_cache.h"

namespace tessera::server {

/// A list in pre-order. The figures of an entry include all below it. Needs no nodes and no pods.
nlohmann::ordered_json queue_tree(const ClusterState& state, const Summaries& reasons);

}  // namespace tessera::server
