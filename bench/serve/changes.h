// SPDX-License-Identifier: Apache-2.0
// What one change costs: in the engine, and in the whole turn. On one thread, without a journal.
#pragma once

namespace tessera::bench {

void report_changes(int nodes, int gangs);
/// Definitions that nobody uses beside so many waiting gangs, and one more pod of a PodGroup that
/// has so many.
void report_changes_beside(int waiting, int members);

}  // namespace tessera::bench
