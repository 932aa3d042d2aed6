// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/csv_cells.h"

#include <csv.h>

#include <algorithm>

namespace tessera::ingest {
namespace {

/// The position of the only mark in digits. npos if the cell is anything else.
std::size_t only_mark(std::string_view cell) {
  constexpr std::string_view kDigits = "0123456789";
  const std::size_t at = cell.find_first_not_of(kDigits);
  const bool alone = at != std::string_view::npos && at == cell.find_last_not_of(kDigits);
  return alone && (cell[at] == ',' || cell[at] == '.') ? at : std::string_view::npos;
}

bool may_group_thousands(std::string_view cell, std::size_t mark) {
  return mark >= 1 && mark <= 3 && cell.size() - mark == 4 && cell[0] != '0';
}

}  // namespace

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  text.remove_prefix(line.size());
  text.remove_prefix(text.starts_with("\r\n") ? 2 : std::min<std::size_t>(1, text.size()));
  return line;
}

std::optional<std::vector<std::string>> csv_cells(std::string_view line, char delimiter) {
  std::vector<std::string> cells;
  const auto add = [](void* bytes, std::size_t size, void* to) {
    std::string cell = size == 0 ? "" : std::string(static_cast<const char*>(bytes), size);
    std::erase(cell, '\r');
    std::replace(cell.begin(), cell.end(), '\n', ' ');
    cell.erase(cell.find_last_not_of(' ') + 1);
    cell.erase(0, cell.find_first_not_of(' '));
    static_cast<std::vector<std::string>*>(to)->push_back(std::move(cell));
  };
  csv_parser parser{};
  csv_init(&parser, CSV_STRICT | CSV_STRICT_FINI);
  csv_set_delim(&parser, static_cast<unsigned char>(delimiter));
  const bool whole =
      csv_parse(&parser, line.data(), line.size(), add, nullptr, &cells) == line.size() &&
      csv_fini(&parser, add, nullptr, &cells) == 0;
  csv_free(&parser);
  if (!whole) return std::nullopt;
  return cells;
}

std::string_view take_row(std::string_view& text, std::string_view delimiters, int& lines) {
  std::string_view rest = text;
  std::ptrdiff_t quotes = 0;
  int taken = 0;
  for (; !rest.empty() && (taken == 0 || quotes % 2 != 0); ++taken) {
    const std::string_view line = take_line(rest);
    quotes += std::count(line.begin(), line.end(), '"');
  }
  const std::string_view row = text.substr(0, text.size() - rest.size());
  const auto is_valid = [&](char delimiter) { return csv_cells(row, delimiter).has_value(); };
  if (taken <= 1 || std::none_of(delimiters.begin(), delimiters.end(), is_valid)) {
    ++lines;
    return take_line(text);
  }
  lines += taken;
  text = rest;
  return row;
}

std::string as_csv_cell(const std::string& text) {
  if (text.find_first_of(",\"") == std::string::npos) return text;
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

void DecimalMarks::learn(std::string_view cell) {
  const std::size_t mark = only_mark(cell);
  if (mark == std::string_view::npos || may_group_thousands(cell, mark)) return;
  (cell[mark] == ',' ? seen_comma_ : seen_point_) = true;
  comma_ = seen_comma_;
  point_ = seen_point_;
}

std::optional<std::string> DecimalMarks::plain(std::string cell) const {
  const std::size_t mark = only_mark(cell);
  if (mark == std::string_view::npos) {
    const auto marks = std::count_if(cell.begin(), cell.end(), [](char c) {
      return c == ',' || c == '.' || c == ' ' || c == '\'';
    });
    const bool grouped = marks > 0 && cell.find_first_not_of("0123456789,. '") == std::string::npos;
    return grouped ? std::nullopt : std::optional(std::move(cell));
  }
  if (may_group_thousands(cell, mark) && !(cell[mark] == ',' ? comma_ : point_))
    return std::nullopt;
  cell[mark] = '.';
  return cell;
}

}  // namespace tessera::ingest
