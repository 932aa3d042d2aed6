// SPDX-License-Identifier: Apache-2.0
// Start here. Reads traces that are tables: CSV, and the Standard Workload Format (SWF).
//
// A faulty row is an error with its line, and is left out. A faulty header leaves out the file.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ingest/tables/trace_options.h"

namespace tessera::ingest {

struct TraceTable {
  std::string file;
  std::vector<TraceRow> rows;  // by arrival
  std::vector<Error> errors;
  std::vector<std::string> notes;
};

/// True if the name ends in .csv or .swf, also before .gz.
bool is_table(std::string_view file);

/// `file` says which format it is. Sizes are multiplied by `gpu_factor` and rounded up.
TraceTable read_table_text(std::string_view text, std::string_view file, double gpu_factor = 1);
TraceTable read_table(const std::string& path, double gpu_factor);

}  // namespace tessera::ingest
