// SPDX-License-Identifier: Apache-2.0
// The header of a trace in CSV: which cells of a row are read, and as what.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ingest/tables/trace_options.h"

namespace tessera::ingest {

/// This maps Tessera's names of columns to those of a file.
using ColumnNames = std::map<std::string, std::string>;

/// Returns true for an empty cell, and for words such as "n/a".
bool says_unknown(const std::string& cell);

/// Reads the value of --columns.
Result<ColumnNames> parse_column_names(const std::string& text);

/// Returns the delimiter if the line may be the header of sacct, in any letter case.
std::optional<char> sacct_delimiter(std::string_view line);

struct CsvHeader {
  /// The start and the end are read only in place of a run time. The queue and the priority are
  /// read only if --columns names them, because a log may mean something else by these words.
  enum Column : std::uint8_t {
    kTime,
    kRun,
    kGpus,
    kLimit,
    kStart,
    kEnd,
    kQueue,
    kPriority,
    kOther
  };
  static constexpr std::array<const char*, kOther> kKeys = {
      "time", "runSeconds", "gpus", "limitSeconds", "start", "end", "queue", "priority"};

  static bool is_start_or_end(Column column) { return column == kStart || column == kEnd; }
  static bool is_name(Column column) { return column == kQueue || column == kPriority; }

  CsvHeader() = default;
  CsvHeader(std::vector<std::string> line, const ColumnNames& mapped);

  bool has(Column column) const;
  /// Returns the name of the column in the file.
  std::string name_of(Column column) const;
  /// Returns the field and the message of each fault.
  std::vector<std::pair<std::string, std::string>> faults(const ColumnNames& mapped) const;
  /// Shows the header, and suggests a value of --columns for it.
  std::string advice() const;
  std::vector<std::string> ignored() const;

  std::vector<std::string> cells;
  std::vector<std::string> first_row = {};  // advice() suggests no column that has a word here.
  std::vector<Column> columns;              // This is parallel to `cells`.
};

}  // namespace tessera::ingest
