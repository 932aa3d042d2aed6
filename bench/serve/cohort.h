// SPDX-License-Identifier: Apache-2.0
// The rows `full` and `cohort`: what an event costs while 40 queues share a full cluster and have a
// backlog.
#pragma once

#include <string>

namespace tessera::bench {

void report_full_cluster(const std::string& folder, int racks);
void report_cohort(const std::string& folder);

}  // namespace tessera::bench
