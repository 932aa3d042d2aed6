// SPDX-License-Identifier: Apache-2.0
// Gangs as the PodGroups that KAI would keep, and the marks that it would give their pods. A
// PodGroup of the input is updated as KAI does it. Pure.
#pragma once

#include <vector>

#include "output/views/group_report.h"

namespace tessera::output {

/// All groups, then all pods.
void write_kai_objects(const std::vector<ShownGang>& gangs, const config::KindSettings& settings,
                       const ItemSink& out);

/// NAMESPACE PODGROUP QUEUE CLASS MINIMUM SUBGROUPS PODS: a row for each gang.
void write_kai_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out);

}  // namespace tessera::output
