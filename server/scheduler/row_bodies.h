// SPDX-License-Identifier: Apache-2.0
// The bodies of rows, in both directions (docs/internals/journal.md). Pure.
//
// An object comes last in its row, as its canonical text. So reading the row parses only the few
// fields before it.
#pragma once

#include <string>
#include <string_view>

#include "server/journal/row.h"
#include "server/objects/object_store.h"

namespace tessera::server {

struct ObjectRow {
  live::Change change;
  live::ObjectStore::Saved entry = {};  // in a snapshot: what the object was read as
};

/// `entry`: for a snapshot.
std::string object_row_text(const live::Change& change,
                            const live::ObjectStore::Saved* entry = nullptr);
Result<ObjectRow> read_object_row(std::string_view text);

bool holds_object(const Row& row);
bool holds_gang(const Row& row);
Result<core::WorkloadState> read_gang_row(std::string_view body);
/// Of a body with one key.
std::string only_value(const Row& row);

}  // namespace tessera::server
