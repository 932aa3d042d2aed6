// SPDX-License-Identifier: Apache-2.0
// What one change costs: in the engine, and in the whole turn. On one thread, without a journal.
#pragma once

namespace tessera::bench {

void report_changes(int nodes, int gangs);

}  // namespace tessera::bench
