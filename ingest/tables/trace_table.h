// SPDX-License-Identifier: Apache-2.0
// Start here. Reads traces that are tables: CSV, and the Standard Workload Format (SWF).
//
// A faulty row is an error with its line, and is left out. A faulty header leaves out the file.
#pragma once

#include <span>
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
  std::vector<Error> warnings = {};
  bool has_dates = false;  // Its arrivals count from 1970.
  bool is_sacct = false;   // It is the output of sacct, which another reader takes.
};

/// True if the name ends in .csv, .tsv or .swf, also before .gz.
bool is_table(std::string_view file);

/// `file` says which format it is. Sizes are multiplied by `gpu_factor` and rounded up.
TraceTable read_table_text(std::string_view text, std::string_view file,
                           const TraceOptions& options = {});
TraceTable read_table(const std::string& path, const TraceOptions& options);

/// Makes the earliest date of the tables the time 0. Returns that date, or 0 if they have none.
std::int64_t count_dates_from_first(std::span<TraceTable> tables);

/// Leaves out the rows whose queue the cluster lacks, with an error for the first row of each
/// queue. Warns of names that stand for several queues.
void check_queues(const RowCluster& cluster, TraceTable& table);

}  // namespace tessera::ingest
