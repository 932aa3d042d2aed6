// SPDX-License-Identifier: Apache-2.0
// The row `busy`: how soon a gang is admitted while a full cluster keeps changing.
#pragma once

#include <string>

namespace tessera::bench {

void report_busy_cluster(const std::string& folder, int nodes);

}  // namespace tessera::bench
