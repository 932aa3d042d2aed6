// SPDX-License-Identifier: Apache-2.0
// The cells of a CSV text as spreadsheets save it, row by row. libcsv stays behind this header.
//
// Pure functions. A quoted cell may span lines, but an open quote spoils only its own line.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace tessera::ingest {

/// Takes the first line off the text. It may end in LF, CRLF or CR.
std::string_view take_line(std::string_view& text);

/// Takes the first row off the text, and adds the number of its lines to `lines`. The row has
/// several lines only if it is valid with one of the delimiters.
std::string_view take_row(std::string_view& text, std::string_view delimiters, int& lines);

/// Adds quotes if the text has a comma or a quote.
std::string as_csv_cell(const std::string& text);

/// A line break in a cell becomes a blank.
/// Without the white space around them. Nothing if a quote is misplaced or stays open.
std::optional<std::vector<std::string>> csv_cells(std::string_view line, char delimiter);

/// Tells decimal marks from thousands separators in the numbers of one file.
class DecimalMarks {
 public:
  /// Where semicolons separate cells, a comma is a decimal mark. Elsewhere a point is.
  explicit DecimalMarks(char delimiter) : comma_(delimiter == ';'), point_(delimiter != ';') {}

  /// A cell such as "12,5" proves that its mark is decimal. "1,250" proves nothing.
  void learn(std::string_view cell);
  /// The cell with a decimal point. Nothing if it may hold a thousands separator.
  std::optional<std::string> plain(std::string cell) const;

 private:
  bool comma_, point_;
  bool seen_comma_ = false, seen_point_ = false;
};

}  // namespace tessera::ingest
