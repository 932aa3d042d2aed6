// SPDX-License-Identifier: Apache-2.0
// Settles what workloads ask for once every object is read: overheads of
// RuntimeClasses, defaults of LimitRanges, claims and locks (claims.h), and (for quota only)
// excluded and transformed resources.
//
// Called after linking. Also notes for each workload why Kueue would not
// evaluate it (requests above limits, LimitRanges).
#pragma once

#include <vector>

#include "config/settings.h"
#include "ingest/groups/grouping.h"
#include "ingest/objects/read_context.h"

namespace tessera::ingest {

void settle_requests(const ReadContext& context, const config::Settings& settings,
                     std::vector<core::Workload>& workloads);

/// The same for the roles of drafts, which are only shown.
void settle_requests(const ReadContext& context, Grouping& grouping);

}  // namespace tessera::ingest
