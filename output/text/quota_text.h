// SPDX-License-Identifier: Apache-2.0
// Says in words why quota refuses a gang.
#pragma once

#include <string>

#include "actors/explain/cluster_view.h"
#include "model/decision.h"
#include "output/text/rejection_text.h"

namespace tessera::output {

/// It speaks of the scarcest resource only, once for each flavor.
std::string quota_text(const core::ClusterView& cluster, const core::Decision& decision, Form form);

}  // namespace tessera::output
