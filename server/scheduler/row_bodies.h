// SPDX-License-Identifier: Apache-2.0
// The bodies of rows, in both directions (docs/internals/journal.md). Pure.
//
// An object comes last in its row, as its canonical text. So reading the row parses only the few
// fields before it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/journal/row.h"
#include "server/objects/object_store.h"

namespace tessera::server {

struct ObjectRow {
  live::Change change;
  live::ObjectStore::Saved entry = {};  // in a snapshot: what the object was read as
};

/// `entry`: for a snapshot. With `packed`, a body that is kept compressed goes there as it is, and
/// only its hash stands in the text.
std::string object_row_text(const live::Change& change,
                            const live::ObjectStore::Saved* entry = nullptr,
                            std::string* packed = nullptr);
Result<ObjectRow> read_object_row(const Row& row);

bool holds_object(const Row& row);
bool holds_gang(const Row& row);
Result<core::WorkloadState> read_gang_row(std::string_view body);
std::string order_row_text(const core::Order& order);
/// A TakeBack is stored as a GangOrder, so only its gang shows which of the two a row is.
Result<core::Order> read_order_row(std::string_view body, const live::WorkloadStore& gangs);
Result<core::UseRecord> read_use_row(std::string_view body);
Result<core::HandoverList> read_handovers_row(std::string_view body);
/// Of a body with one key.
std::string only_value(const Row& row);

/// The body of a row `advance`.
struct AdvanceRow {
  std::uint64_t derived = 0;               // Derived::hash
  std::vector<std::string> released = {};  // gangs whose objects were read again in this turn
  bool is_loading = false;                 // No engine has run in this turn.

  static AdvanceRow of(const Row& row);
  std::string text() const;
};

/// The body of a row `effect-acked`.
struct Acknowledgement {
  std::uint64_t effect = 0;
  // What it means for a gang, by key, since a replay gives effects other ids. At most one is set.
  std::string stopped = {}, rejected = {};

  static Acknowledgement of(const Row& row);
  std::string text() const;
};

}  // namespace tessera::server
