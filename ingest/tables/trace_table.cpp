// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/trace_table.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <sstream>

#include "ingest/fields/field_text.h"
#include "ingest/reader/reader.h"
#include "ingest/tables/csv_cells.h"
#include "topology/nodes/quantity.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

enum Column : std::uint8_t { kTime, kRun, kGpus, kLimit, kUnnamed };
const std::vector<std::string> kColumns = {"time", "runSeconds", "gpus", "limitSeconds"};
using RowCells = std::array<std::string, kUnnamed>;

constexpr std::int64_t kBillion = 1'000'000'000;

bool has_ending(std::string_view file, std::string_view ending) {
  if (file.ends_with(".gz")) file.remove_suffix(3);
  return lower_case(file).ends_with(ending);
}

Column column_of(const std::string& cell) {
  const auto found = std::find_if(kColumns.begin(), kColumns.end(), [&](const std::string& name) {
    return lower_case(name) == lower_case(cell);
  });
  return static_cast<Column>(found - kColumns.begin());
}

/// A decimal number times 10^9. Nothing if it is none, or not from 0 to `most`.
std::optional<std::int64_t> billionths(std::string text, std::int64_t most) {
  if (text.find_first_of("0123456789") == std::string::npos ||
      text.find_first_not_of("0123456789.eE+-") != std::string::npos)
    return std::nullopt;
  std::replace(text.begin(), text.end(), 'E', 'e');  // a last E would be a quantity's suffix
  const auto read = topology::Quantity::parse(text);
  const auto value = read ? read->nano_value() : std::nullopt;
  return value && *value >= 0 && *value <= most * kBillion ? value : std::nullopt;
}

class TableReader {
 public:
  TableReader(std::string_view file, double gpu_factor) : gpu_factor_(gpu_factor) {
    out_.file = file;
  }

  TraceTable read(std::string_view text) {
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) {
      report("", "the file is in UTF-16: save it as CSV in UTF-8");
    } else if (text.starts_with("PK\x03\x04")) {
      report("", "the file is a workbook or an archive: save the sheet as CSV");
    } else if (has_ending(out_.file, ".swf")) {
      read_swf(text);
    } else if (read_header(text)) {
      read_csv(text);
    }
    if (faults_ > kMostTold) {
      out_.errors.push_back(
          {ErrorCode::kInvalidInput,
           counted(faults_ - kMostTold, "more row is", "more rows are") + " faulty",
           {out_.file, 0, 0, "", ""}});
    }
    const auto earlier = [](const TraceRow& a, const TraceRow& b) { return a.arrival < b.arrival; };
    if (!std::is_sorted(out_.rows.begin(), out_.rows.end(), earlier)) {
      std::stable_sort(out_.rows.begin(), out_.rows.end(), earlier);
      out_.notes.push_back("the rows of " + out_.file + " are not in the order of time: sorted");
    }
    return std::move(out_);
  }

 private:
  static constexpr std::int64_t kMostTold = 100;

  void report(const std::string& column, std::string message) {
    if (++faults_ > kMostTold) return;
    out_.errors.push_back(
        {ErrorCode::kInvalidInput, std::move(message), {out_.file, line_, 0, "", column}});
  }

  void add(const RowCells& cells) {
    constexpr std::int64_t kCenturySeconds = 3'155'760'000;
    std::array<std::int64_t, kUnnamed> values{};
    for (const Column column : {kTime, kRun, kGpus, kLimit}) {
      const std::string& cell = cells[column];
      if (column == kLimit && cell.empty()) continue;
      if (cell.empty()) return report(kColumns[column], "is empty");
      const auto value = billionths(cell, column == kGpus ? kMostGpusOfRow : kCenturySeconds);
      if (column == kGpus && (!value || *value == 0 || *value % kBillion != 0)) {
        return report("gpus", in_quotes(cell) + " is not a whole number from 1 to " +
                                  std::to_string(kMostGpusOfRow));
      }
      if (!value) {
        return report(kColumns[column], in_quotes(cell) + " is not a number of seconds from 0 to " +
                                            std::to_string(kCenturySeconds) + " (100 years)");
      }
      values[column] = *value;
    }
    constexpr double kRoundingError = 1e-6;
    const std::int64_t asked = values[kGpus] / kBillion;
    const double gpus = std::ceil(static_cast<double>(asked) * gpu_factor_ - kRoundingError);
    if (gpus > kMostGpusOfRow)
      return report("gpus",
                    "is more than " + std::to_string(kMostGpusOfRow) + " with --gpu-factor");
    out_.rows.push_back({.arrival = values[kTime],
                         .run = values[kRun],
                         .gpus = std::max<std::int64_t>(1, std::llround(gpus)),
                         .limit_seconds = (values[kLimit] + kBillion - 1) / kBillion,
                         .line = line_});
  }

  /// Fields 2, 4, 8 (or else 5) and 9. The format writes -1 for what is unknown.
  void read_swf(std::string_view text) {
    constexpr std::size_t kFields = 9;
    const auto known = [](const std::string& field) {
      return billionths(field, 0) != 0 && !field.starts_with("-1");
    };
    std::int64_t left_out = 0;
    while (!text.empty()) {
      ++line_;
      std::istringstream words{std::string(take_line(text))};
      std::vector<std::string> fields;
      for (std::string word; fields.size() < kFields && words >> word;) fields.push_back(word);
      if (fields.empty() || fields[0].starts_with(';')) continue;
      if (fields.size() < kFields) {
        report("", "has " + std::to_string(fields.size()) + " fields, but SWF needs at least 9");
        continue;
      }
      const std::string& size = known(fields[7]) ? fields[7] : fields[4];
      if (known(fields[3]) && known(size)) {
        add({fields[1], fields[3], size, known(fields[8]) ? fields[8] : ""});
      } else {
        ++left_out;
      }
    }
    if (left_out > 0) {
      out_.notes.push_back(counted(left_out, "row", "rows") + " of " + out_.file +
                           " left out: no run time or no size");
    }
  }

  /// The header is the first line with two known names. Lines above it are titles.
  bool read_header(std::string_view& text) {
    constexpr int kMostTitles = 20;
    std::int64_t titles = 0;
    while (!text.empty() && titles <= kMostTitles) {
      ++line_;
      const std::string_view line = take_line(text);
      for (const char delimiter : {',', ';', '\t'}) {
        const auto cells = csv_cells(line, delimiter).value_or(std::vector<std::string>());
        const auto is_known = [](const std::string& cell) { return column_of(cell) != kUnnamed; };
        if (std::count_if(cells.begin(), cells.end(), is_known) < 2) continue;
        delimiter_ = delimiter;
        if (titles > 0)
          out_.notes.push_back(out_.file + ": " + counted(titles, "line", "lines") +
                               " above the header skipped");
        return take_columns(cells);
      }
      if (line.find_first_not_of(",;\t \"") != std::string_view::npos) ++titles;
    }
    line_ = 1;
    report("",
           "there is no header: the first row must name the columns time, runSeconds and gpus, "
           "and may name limitSeconds");
    return false;
  }

  bool take_columns(const std::vector<std::string>& cells) {
    const auto has = [&](Column column) {
      return std::count(columns_.begin(), columns_.end(), column) > 0;
    };
    for (const std::string& cell : cells) {
      const Column column = column_of(cell);
      if (column == kUnnamed && !cell.empty()) {
        const std::string near = did_you_mean(cell, kColumns);
        report("", "unknown column " + in_quotes(cell) +
                       (near.empty() ? " (known: " + joined(kColumns) + ")" : near));
      }
      if (column != kUnnamed && has(column)) report(kColumns[column], "is in the header twice");
      columns_.push_back(column);
    }
    for (const Column column : {kTime, kRun, kGpus}) {
      if (faults_ == 0 && !has(column)) report(kColumns[column], "is missing from the header");
    }
    return faults_ == 0;
  }

  void read_csv(std::string_view text) {
    DecimalMarks marks(delimiter_);
    for (std::string_view rest = text; !rest.empty();) {
      if (const auto cells = csv_cells(take_line(rest), delimiter_)) {
        for (const std::string& cell : *cells) marks.learn(cell);
      }
    }
    while (!text.empty()) {
      ++line_;
      if (const auto cells = csv_cells(take_line(text), delimiter_)) {
        read_row(*cells, marks);
      } else {
        report("", "a quote is misplaced or is not closed");
      }
    }
  }

  void read_row(const std::vector<std::string>& cells, const DecimalMarks& marks) {
    if (std::all_of(cells.begin(), cells.end(), [](const auto& cell) { return cell.empty(); }))
      return;
    if (cells.size() > columns_.size()) {
      return report("", "has " + std::to_string(cells.size()) + " cells, but the header has " +
                            std::to_string(columns_.size()) +
                            (delimiter_ == ',' ? " (a decimal comma needs quotes)" : ""));
    }
    RowCells row;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (cells[i].empty()) continue;
      if (columns_[i] == kUnnamed)
        return report("", in_quotes(cells[i]) + " stands in a column without a name");
      std::optional<std::string> number = marks.plain(cells[i]);
      if (!number) {
        return report(
            kColumns[columns_[i]],
            in_quotes(cells[i]) + " may have a thousands separator: save numbers without it");
      }
      row[columns_[i]] = *std::move(number);
    }
    add(row);
  }

  double gpu_factor_;
  TraceTable out_;
  int line_ = 0;
  std::int64_t faults_ = 0;
  char delimiter_ = ',';
  std::vector<Column> columns_;
};

/// The reader opens and unpacks the file.
struct TableSink : reader::Sink {
  void object(const reader::Object& /*object*/) override {}
  void error(Error error) override { table.errors.push_back(std::move(error)); }
  bool plain_text(std::string_view text, std::string_view file) override {
    table = read_table_text(text, file, gpu_factor);
    return true;
  }

  double gpu_factor = 1;
  TraceTable table;
};

}  // namespace

bool is_table(std::string_view file) {
  return has_ending(file, ".csv") || has_ending(file, ".swf");
}

TraceTable read_table_text(std::string_view text, std::string_view file, double gpu_factor) {
  return TableReader(file, gpu_factor).read(text);
}

TraceTable read_table(const std::string& path, double gpu_factor) {
  TableSink sink;
  sink.gpu_factor = gpu_factor;
  reader::read_path(path, {}, sink);
  return std::move(sink.table);
}

}  // namespace tessera::ingest
