// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/csv_header.h"

#include <algorithm>

#include "ingest/fields/field_text.h"
#include "ingest/tables/csv_cells.h"
#include "topology/text/nearest.h"
#include "topology/text/shell_word.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

/// A time begins with a digit, and a number of GPUs has nothing else.
bool may_hold(CsvHeader::Column column, const std::string& cell) {
  if (says_unknown(cell)) return true;
  const std::size_t other = cell.find_first_not_of("0123456789.,");
  return column == CsvHeader::kGpus ? other == std::string::npos : other > 0;
}

}  // namespace

bool says_unknown(const std::string& cell) {
  constexpr std::array<std::string_view, 8> kWords = {"",    "na",   "n/a",  "nan",
                                                      "nat", "none", "null", "unknown"};
  return std::count(kWords.begin(), kWords.end(), lower_case(cell)) > 0;
}

Result<ColumnNames> parse_column_names(const std::string& text) {
  const std::vector<std::string> keys(CsvHeader::kKeys.begin(), CsvHeader::kKeys.end());
  ColumnNames names;
  for (const std::string& pair : csv_cells(text, ',').value_or(std::vector{text})) {
    const std::string key = pair.substr(0, pair.find('='));
    if (key.size() + 1 >= pair.size() || std::count(keys.begin(), keys.end(), key) == 0)
      return fail(ErrorCode::kUsage,
                  in_quotes(pair) + " is not KEY=NAME with one of the keys " + joined(keys));
    const std::string name = pair.substr(key.size() + 1);
    for (const auto& [other, taken] : names) {
      if (other == key || taken == name)
        return fail(ErrorCode::kUsage, in_quotes(other == key ? key : name) + " is given twice");
    }
    names[key] = name;
  }
  return names;
}

std::optional<char> sacct_delimiter(std::string_view line) {
  const std::string header = lower_case(line);
  if (!header.contains("jobid") || header.find_first_of("{[=:$") != std::string::npos)
    return std::nullopt;
  const auto is_id = [](const std::string& name) { return name == "jobid" || name == "jobidraw"; };
  const auto is_word = [](const std::string& name) { return !name.contains(' '); };
  for (const char delimiter : {'|', ',', ';', '\t'}) {
    const auto names = csv_cells(header, delimiter).value_or(std::vector<std::string>());
    if (names.size() > 1 && std::ranges::any_of(names, is_id) && is_word(names[0]))
      return delimiter;
  }
  return std::nullopt;
}

CsvHeader::CsvHeader(std::vector<std::string> line, const ColumnNames& mapped)
    : cells(std::move(line)), columns(cells.size(), kOther) {
  for (std::size_t i = 0; i < cells.size(); ++i) {
    for (const Column column : {kTime, kRun, kGpus, kLimit, kStart, kEnd, kQueue, kPriority}) {
      const auto own = mapped.find(kKeys.at(column));
      const bool is_mapped = own != mapped.end();
      if (is_name(column) && !is_mapped) continue;
      if ((is_mapped || columns[i] == kOther) &&
          lower_case(cells[i]) == lower_case(is_mapped ? own->second : kKeys.at(column)))
        columns[i] = column;
    }
  }
  if (has(kRun)) std::replace_if(columns.begin(), columns.end(), is_start_or_end, kOther);
}

bool CsvHeader::has(Column column) const {
  return std::count(columns.begin(), columns.end(), column) > 0;
}

std::string CsvHeader::name_of(Column column) const {
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (columns[i] == column) return cells[i];
  }
  return kKeys.at(column);
}

std::vector<std::pair<std::string, std::string>> CsvHeader::faults(
    const ColumnNames& mapped) const {
  std::vector<std::pair<std::string, std::string>> all;
  for (const Column column : {kTime, kRun, kGpus, kLimit, kStart, kEnd, kQueue, kPriority}) {
    const std::string key = kKeys.at(column);
    if (std::count(columns.begin(), columns.end(), column) > 1)
      all.emplace_back(name_of(column), "is in the header twice");
    if (has(column) || (is_start_or_end(column) && has(kRun))) continue;
    const std::size_t before = all.size();
    for (const std::string& cell :
         column == kRun || column == kLimit ? ignored() : std::vector<std::string>()) {
      if (const std::string near = did_you_mean(cell, {key}); !near.empty())
        all.emplace_back("", "unknown column " + in_quotes(cell) + near);
    }
    const bool is_needed = column == kTime || column == kGpus || (column == kRun && !has(kEnd));
    if (all.size() == before && (is_needed || mapped.contains(key)))
      all.emplace_back(mapped.contains(key) ? mapped.at(key) : key,
                       "is missing from the header" + advice());
  }
  return all;
}

std::string CsvHeader::advice() const {
  constexpr std::size_t kMostShown = 40;
  const auto guess = [&](Column column, std::initializer_list<const char*> words) {
    const std::string key = std::string(kKeys.at(column)) + "=";
    if (has(column)) return as_csv_cell(key + name_of(column));
    for (const char* word : words) {
      for (std::size_t i = 0; i < cells.size(); ++i) {
        const bool may_fit = columns[i] == kOther && cells[i].size() <= kMostShown &&
                             (i >= first_row.size() || may_hold(column, first_row[i]));
        if (may_fit && lower_case(cells[i]).find(word) != std::string::npos)
          return as_csv_cell(key + cells[i]);
      }
    }
    return key + "NAME";
  };
  std::string run = guess(kRun, {"duration", "runsec", "runtime", "run_time", "elapsed"});
  if (const std::string end = guess(kEnd, {"end", "finish", "delet"});
      run.ends_with("=NAME") && !end.ends_with("=NAME"))
    run = guess(kStart, {"start", "scheduled"}) + "," + end;
  std::vector<std::string> shown;
  for (std::size_t i = 0; i < std::min(cells.size(), kMostShown); ++i)
    shown.push_back(in_quotes(cells[i]));
  return "; the file has " + joined(shown) + ": map its names, for example with --columns " +
         shell_word(guess(kTime, {"submi", "creat", "arriv"}) + "," + run + "," +
                    guess(kGpus, {"gpus", "gpu_num", "num_gpu", "gpu"}));
}

std::vector<std::string> CsvHeader::ignored() const {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    if (columns[i] == kOther && !cells[i].empty()) names.push_back(cells[i]);
  }
  return names;
}

}  // namespace tessera::ingest
