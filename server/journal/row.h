// SPDX-License-Identifier: Apache-2.0
// Row: one entry of the journal or of a snapshot (docs/internals/journal.md). A plain value.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "topology/text/result.h"

namespace tessera::server {

/// Of the file.
inline constexpr int kStoreFormat = 2;
/// Of a row, also as a line of a backup or of `log export`.
inline constexpr int kRowFormat = 1;
/// The kind of the last row of a turn or a snapshot. A turn without it never happened.
inline constexpr std::string_view kBoundary = "boundary";

struct Row {
  std::uint64_t seq = 0, cycle = 0;  // numbers of the row and of its turn, from 1
  std::int64_t time = 0;             // nanoseconds since the epoch
  std::string kind;
  std::string body;         // JSON on one line
  std::string packed = {};  // only in a snapshot inside the journal: see object_row_text()

  friend bool operator==(const Row&, const Row&) = default;
};
using Rows = std::vector<Row>;

/// Takes the next rows of a snapshot, or the next whole turns. An error ends the reading.
using RowSink = std::function<Result<void>(const Rows&, bool of_snapshot)>;

/// Appends the row as one line of JSON.
void append_line(const Row& row, std::string& text);
/// These undo append_line(). They fail at a line of another shape or of a newer format.
Result<Row> row_of_line(std::string_view line);
Result<Rows> rows_of_lines(std::string_view text);

}  // namespace tessera::server
