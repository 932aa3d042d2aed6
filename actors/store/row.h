// SPDX-License-Identifier: Apache-2.0
// Row: one entry of the journal or of a snapshot (docs/journal.md). A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::actors {

/// Of the file and of the bodies of its rows.
inline constexpr int kStoreFormat = 1;
/// The kind of the last row of a turn. A turn without it never happened.
inline constexpr std::string_view kBoundary = "boundary";

struct Row {
  std::uint64_t seq = 0, cycle = 0;  // numbers of the row and of its turn, from 1
  std::int64_t time = 0;             // nanoseconds since the epoch
  std::string kind;
  std::string body;  // JSON

  friend bool operator==(const Row&, const Row&) = default;
};
using Rows = std::vector<Row>;

}  // namespace tessera::actors
