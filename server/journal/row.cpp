// SPDX-License-Identifier: Apache-2.0
#include "server/journal/row.h"

#include <algorithm>
#include <charconv>

namespace tessera::server {
namespace {

bool skip(std::string_view& line, std::string_view words) {
  if (!line.starts_with(words)) return false;
  line.remove_prefix(words.size());
  return true;
}

template <class Number>
bool take_number(std::string_view& line, std::string_view key, Number& out) {
  if (!skip(line, key)) return false;
  const auto [end, fault] = std::from_chars(line.data(), line.data() + line.size(), out);
  line.remove_prefix(static_cast<std::size_t>(end - line.data()));
  return fault == std::errc();
}

}  // namespace

void append_line(const Row& row, std::string& text) {
  text.append(R"({"seq":)").append(std::to_string(row.seq));
  text.append(R"(,"cycle":)").append(std::to_string(row.cycle));
  text.append(R"(,"time":)").append(std::to_string(row.time));
  text.append(R"(,"version":)").append(std::to_string(kRowFormat));
  text.append(R"(,"kind":")").append(row.kind).append(R"(","body":)").append(row.body) += "}\n";
}

Result<Row> row_of_line(std::string_view line) {
  Row row;
  int format = 0;
  const bool good = take_number(line, R"({"seq":)", row.seq) &&
                    take_number(line, R"(,"cycle":)", row.cycle) &&
                    take_number(line, R"(,"time":)", row.time) &&
                    take_number(line, R"(,"version":)", format) && skip(line, R"(,"kind":")");
  if (format > kRowFormat)
    return fail(ErrorCode::kInternal, "has format " + std::to_string(format) +
                                          "; this program reads format " +
                                          std::to_string(kRowFormat));
  row.kind = line.substr(0, line.find('"'));
  line.remove_prefix(row.kind.size());
  if (!good || !skip(line, R"(","body":)") || !line.ends_with('}'))
    return fail(ErrorCode::kInternal, "is no row of a journal or a snapshot");
  row.body = line.substr(0, line.size() - 1);
  return row;
}

Result<Rows> rows_of_lines(std::string_view text) {
  Rows rows;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    Result<Row> row = row_of_line(line);
    if (!row) return fail(ErrorCode::kInternal, "a line " + row.error().message);
    rows.push_back(*std::move(row));
  }
  return rows;
}

}  // namespace tessera::server
