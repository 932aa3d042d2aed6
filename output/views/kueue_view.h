// SPDX-License-Identifier: Apache-2.0
// A gang as the Workload that Kueue would create, under Kueue's name. Pure.
#pragma once

#include <vector>

#include "output/views/group_report.h"

namespace tessera::output {

nlohmann::ordered_json kueue_workload_json(const ShownGang& gang);

/// NAMESPACE WORKLOAD QUEUE PRIORITY PODSET COUNT MINIMUM: a row for each pod set.
void write_kueue_table(const std::vector<ShownGang>& gangs, bool headers, const TextSink& out);

}  // namespace tessera::output
