// SPDX-License-Identifier: Apache-2.0
// SnapshotPart: some rows of a snapshot as the journal stores them (docs/internals/journal.md).
// Any thread may make or read one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/journal/row.h"

namespace tessera::server {

struct SnapshotPart {
  /// They are not empty, and all have one number.
  explicit SnapshotPart(const Rows& rows);
  std::uint64_t seq;
  std::int64_t time;
  bool last;  // it ends with the boundary
  std::string packed;
};

/// Of SnapshotPart::packed, in format 1 or 2.
Result<Rows> rows_of_part(std::string_view packed);

}  // namespace tessera::server
