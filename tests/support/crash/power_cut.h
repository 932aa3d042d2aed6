// SPDX-License-Identifier: Apache-2.0
// A disk for SQLite that can lose its power. kill -9 cannot show a missing fsync, since the page
// cache survives it.
//
// Writes stay aside in memory until their file is synced. At the cut, each of them is dropped, cut
// short at a sector, or written, in any order. Then the process kills itself.
#pragma once

#include <cstdint>

namespace tessera::test {

/// Becomes SQLite's default VFS. The power goes at that write, sync or truncation; 0: never.
void install_power_cut(std::uint64_t operation, std::uint64_t seed);

}  // namespace tessera::test
