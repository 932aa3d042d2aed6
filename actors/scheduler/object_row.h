// SPDX-License-Identifier: Apache-2.0
// The body of a row that holds an object, in both directions (docs/journal.md). Pure.
//
// The object comes last, as its canonical text. So reading a row parses only the few fields before
// it.
#pragma once

#include <string>
#include <string_view>

#include "ingest/live/live_objects.h"

namespace tessera::actors {

struct ObjectRow {
  live::Change change;
  live::LiveObjects::Entry entry = {};  // in a snapshot: what the object was read as
};

std::string object_row_text(const ObjectRow& row);
Result<ObjectRow> read_object_row(std::string_view text);

}  // namespace tessera::actors
