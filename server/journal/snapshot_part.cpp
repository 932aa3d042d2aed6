// SPDX-License-Identifier: Apache-2.0
#include "server/journal/snapshot_part.h"

#include <charconv>
#include <optional>

#include "server/journal/compress.h"

namespace tessera::server {

SnapshotPart::SnapshotPart(const Rows& rows)
    : seq(rows.back().seq), time(rows.back().time), last(rows.back().kind == kBoundary) {
  for (const Row& row : rows) append_line(row, packed);
  packed = live::compress(packed);
  for (const Row& row : rows)
    packed.append(std::to_string(row.packed.size())).append(":").append(row.packed);
}

Result<Rows> rows_of_part(std::string_view packed) {
  const auto broken = [] { return fail(ErrorCode::kInternal, "a snapshot cannot be unpacked"); };
  const std::size_t lines = live::compressed_size(packed);
  const std::optional<std::string> text = live::decompress(packed.substr(0, lines));
  if (!text) return broken();
  packed.remove_prefix(lines);
  Result<Rows> rows = rows_of_lines(*text);
  if (!rows || packed.empty()) return rows;  // format 1 ends here
  for (Row& row : *rows) {
    std::size_t size = 0;
    const char* end = std::from_chars(packed.data(), packed.data() + packed.size(), size).ptr;
    packed.remove_prefix(static_cast<std::size_t>(end - packed.data()));
    if (!packed.starts_with(':') || size >= packed.size()) return broken();
    row.packed = packed.substr(1, size);
    packed.remove_prefix(1 + size);
  }
  return rows;
}

}  // namespace tessera::server
