// SPDX-License-Identifier: Apache-2.0
// Applies the configuration's exclusions and transformations of resources to a request.
#pragma once

#include "config/settings.h"
#include "model/workload.h"

namespace tessera::ingest {

/// Returns the amounts that a pod with that request counts against quota.
topology::Amounts quota_request(const topology::Amounts& request,
                                const config::ResourceRules& rules);

}  // namespace tessera::ingest
