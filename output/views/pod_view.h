// SPDX-License-Identifier: Apache-2.0
// The pods that gangs expect, in the order of gang and rank, as `tessera group --pods` lists them.
//
// Needs Keep::kTemplates. Of the environment only what a controller adds is shown, never what the
// user wrote. `inject`: pods of segments and slices get KAI_SEGMENT_INDEX.
#pragma once

#include <vector>

#include "output/views/group_report.h"

namespace tessera::output {

/// Moves the gangs with too many pods to list to the errors.
void refuse_long_pod_lists(GroupReport& report);

void write_expected_pods(const std::vector<ShownGang>& gangs, bool inject, const ItemSink& out);

/// NAMESPACE WORKLOAD POD GROUP RANK LABELS ENVIRONMENT
void write_expected_pod_table(const std::vector<ShownGang>& gangs, bool inject, bool headers,
                              const TextSink& out);

}  // namespace tessera::output
