// SPDX-License-Identifier: Apache-2.0
// Says in full sentences why a workload is not placed, and what would let it start.
#pragma once

#include <string>
#include <vector>

#include "actors/explain/cluster_view.h"
#include "actors/explain/evidence.h"
#include "model/decision.h"

namespace tessera::output {

/// Returns the cause, then the remedies, then the expected start, as one paragraph each. It gives
/// the three best remedies, unless it is asked for all that were tested.
std::vector<std::string> summary(const core::ClusterView& cluster, const core::Decision& decision,
                                 const core::Evidence& evidence, bool with_all_remedies = false);

/// Returns a clause such as "2 jobs are ahead of it: job/a and ml/job/b".
std::string rivals_text(const core::Competition& competition, const std::string& namespace_name);

/// Returns the sentences about Competition::account, which must be set.
std::string past_use_text(const core::Competition& competition);

}  // namespace tessera::output
