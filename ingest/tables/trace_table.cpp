// SPDX-License-Identifier: Apache-2.0
#include "ingest/tables/trace_table.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <sstream>

#include "ingest/fields/alike_messages.h"
#include "ingest/fields/field_text.h"
#include "ingest/reader/reader.h"
#include "ingest/tables/csv_cells.h"
#include "ingest/tables/csv_header.h"
#include "ingest/tables/time_cells.h"
#include "topology/nodes/quantity.h"
#include "topology/text/nearest.h"
#include "topology/text/wording.h"

namespace tessera::ingest {
namespace {

using RowCells = std::array<std::string, CsvHeader::kOther>;
constexpr std::int64_t kBillion = 1'000'000'000;

bool has_ending(std::string_view file, std::string_view ending) {
  if (file.ends_with(".gz")) file.remove_suffix(3);
  return lower_case(file).ends_with(ending);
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

std::vector<std::string> first_cells(std::string_view rows, char delimiter) {
  int lines = 0;
  return csv_cells(take_row(rows, {&delimiter, 1}, lines), delimiter)
      .value_or(std::vector<std::string>());
}

/// Other logs have a column JobID too, but only sacct writes bars or lists of resources.
bool is_sacct_table(std::string_view header, const ColumnNames& mapped) {
  const std::optional<char> delimiter = sacct_delimiter(header);
  if (!delimiter || *delimiter == '|') return delimiter.has_value();
  const std::string names = lower_case(header);
  return mapped.empty() && !names.contains("gpus") &&
         std::ranges::any_of(std::array{"alloctres", "reqtres", "allocgres", "reqgres"},
                             [&](const char* name) { return names.contains(name); });
}

class TableReader {
 public:
  TableReader(std::string_view file, const TraceOptions& options) : options_(options) {
    out_.file = file;
  }

  TraceTable read(std::string_view text) {
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    if (text.starts_with("PK\x03\x04")) {
      report("", "the file is a workbook or an archive: save the sheet as CSV");
    } else if (has_ending(out_.file, ".swf")) {
      read_swf(text);
    } else if (read_header(text)) {
      read_csv(text);
      leave_out_unset_arrivals();
      warn_of_day_numbers();
    }
    if (faults_ > kMostTold) {
      out_.errors.push_back(
          {ErrorCode::kInvalidInput,
           counted(faults_ - kMostTold, "more row is", "more rows are") + " faulty",
           {out_.file, 0, 0, "", ""}});
    }
    for (const auto& [cause, rows] : left_out_)
      out_.notes.push_back(counted(rows, "row", "rows") + " of " + out_.file +
                           " left out: " + cause);
    const auto earlier = [](const TraceRow& a, const TraceRow& b) { return a.arrival < b.arrival; };
    if (!std::is_sorted(out_.rows.begin(), out_.rows.end(), earlier)) {
      std::stable_sort(out_.rows.begin(), out_.rows.end(), earlier);
      out_.notes.push_back("the rows of " + out_.file + " are not in the order of time: sorted");
    }
    return std::move(out_);
  }

 private:
  using Column = CsvHeader::Column;
  using enum CsvHeader::Column;
  static constexpr std::int64_t kMostTold = 100;
  static constexpr std::int64_t kFirstDay = 86'400 * kBillion, kYear2001 = kBillion * kBillion;
  static constexpr const char* kNoArrival = "no time of arrival";

  static bool may_be_date(Column column) {
    return column == kTime || CsvHeader::is_start_or_end(column);
  }

  void report(const std::string& column, std::string message) {
    if (++faults_ > kMostTold) return;
    out_.errors.push_back(
        {ErrorCode::kInvalidInput, std::move(message), {out_.file, line_, 0, "", column}});
  }

  std::string_view next_row(std::string_view& text, std::string_view delimiters) {
    line_ = lines_taken_ + 1;
    return take_row(text, delimiters, lines_taken_);
  }

  /// A database writes 0 for a time that is not set, which is in the first day of 1970 as a date.
  void leave_out_unset_arrivals() {
    const auto is_unset = [](const TraceRow& row) { return row.arrival < kFirstDay; };
    const auto is_recent = [](const TraceRow& row) { return row.arrival >= kYear2001; };
    const auto unset = std::count_if(out_.rows.begin(), out_.rows.end(), is_unset);
    const auto recent = std::count_if(out_.rows.begin(), out_.rows.end(), is_recent);
    if (unset == 0 || recent == 0 || unset + recent < std::ssize(out_.rows)) return;
    std::erase_if(out_.rows, is_unset);
    left_out_[kNoArrival] += unset;
  }

  /// A spreadsheet counts days from 1900. These are the years 2000 to 2070.
  void warn_of_day_numbers() {
    const auto is_day = [](const TraceRow& row) {
      return row.arrival >= 36'526 * kBillion && row.arrival < 62'094 * kBillion;
    };
    if (out_.rows.empty() || out_.has_dates ||
        !std::all_of(out_.rows.begin(), out_.rows.end(), is_day))
      return;
    out_.warnings.push_back({ErrorCode::kInvalidInput,
                             "the times look like a spreadsheet's day numbers, but are read as "
                             "seconds: save them as dates such as 2026-03-01 08:00:00",
                             {out_.file, out_.rows[0].line, 0, "", header_.name_of(kTime)}});
  }

  /// Returns why the row is left out, or null.
  const char* unusable(const RowCells& cells,
                       const std::array<std::int64_t, kOther>& values) const {
    if (values[kGpus] == 0) return "no GPUs";
    if (!cells[kRun].empty()) return nullptr;
    if (cells[kEnd].empty() || (header_.has(kStart) && cells[kStart].empty())) return "no run time";
    if (header_.has(kStart) && values[kStart] < values[kTime]) return "a start before the arrival";
    if (values[kEnd] < kFirstDay && values[kTime] >= kYear2001) return "no run time";
    return values[kTime] < kFirstDay && values[kEnd] >= kYear2001 ? kNoArrival : nullptr;
  }

  void add(const RowCells& cells) {
    constexpr std::int64_t kCenturySeconds = 3'155'760'000;
    std::array<std::int64_t, kOther> values{};
    if (cells[kTime].empty()) return report(header_.name_of(kTime), "is empty");
    for (const Column column : {kTime, kRun, kGpus, kLimit, kStart, kEnd}) {
      const std::string& cell = cells[column];
      if (cell.empty()) continue;
      const auto value = billionths(cell, column == kGpus ? kMostGpusOfRow : kCenturySeconds);
      if (column == kGpus && (!value || *value % kBillion != 0)) {
        return report(
            header_.name_of(kGpus),
            in_quotes(cell) + " is not a whole number from 0 to " + std::to_string(kMostGpusOfRow));
      }
      if (!value) {
        return report(
            header_.name_of(column),
            in_quotes(cell) + " is not a number of seconds from 0 to " +
                std::to_string(kCenturySeconds) + " (100 years)" +
                (column == kRun || column == kLimit ? ", or a duration such as 01:30:00"
                                                    : ", or a date such as 2026-03-01 08:00:00"));
      }
      values[column] = *value;
    }
    const Column begin = header_.has(kStart) ? kStart : kTime;
    if (const char* cause = unusable(cells, values)) {
      ++left_out_[cause];
      return;
    }
    if (cells[kRun].empty()) values[kRun] = values[kEnd] - values[begin];
    if (values[kRun] < 0)
      return report(header_.name_of(kEnd), "is before " + header_.name_of(begin));
    constexpr double kRoundingError = 1e-6;
    const std::int64_t asked = values[kGpus] / kBillion;
    const double gpus =
        std::ceil(static_cast<double>(asked) * options_.gpu_factor - kRoundingError);
    if (gpus > kMostGpusOfRow)
      return report("gpus",
                    "is more than " + std::to_string(kMostGpusOfRow) + " with --gpu-factor");
    out_.rows.push_back({.arrival = values[kTime],
                         .run = values[kRun],
                         .gpus = std::max<std::int64_t>(1, std::llround(gpus)),
                         .limit_seconds = (values[kLimit] + kBillion - 1) / kBillion,
                         .priority = cells[kPriority],
                         .queue = cells[kQueue],
                         .line = line_});
  }

  /// Fields 2, 4, 8 (or else 5) and 9. The format writes -1 for what is unknown.
  void read_swf(std::string_view text) {
    constexpr std::size_t kFields = 9;
    const auto known = [](const std::string& field) {
      return billionths(field, 0) != 0 && !field.starts_with("-1");
    };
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
        ++left_out_[known(size) ? "no run time" : "no size"];
      }
    }
  }

  /// The header is the first line with two known names. Lines above it are titles.
  bool read_header(std::string_view& text) {
    constexpr int kMostTitles = 20;
    std::int64_t titles = 0;
    CsvHeader widest;
    const auto names_in = [](const CsvHeader& line) {
      return std::count_if(line.cells.begin(), line.cells.end(), [](const std::string& cell) {
        return !cell.empty() && std::isalpha(static_cast<unsigned char>(cell[0])) != 0;
      });
    };
    while (!text.empty() && titles <= kMostTitles) {
      const std::string_view line = next_row(text, ",;\t");
      out_.is_sacct = is_sacct_table(line, options_.columns);
      if (out_.is_sacct) {
        report("",
               "this is the output of sacct, which only simulate --trace and tune --trace read");
        return false;
      }
      for (const char delimiter : {',', ';', '\t'}) {
        header_ = {csv_cells(line, delimiter).value_or(std::vector<std::string>()),
                   options_.columns};
        header_.first_row = first_cells(text, delimiter);
        if (names_in(header_) > names_in(widest)) widest = header_;
        if (std::count(header_.columns.begin(), header_.columns.end(), kOther) + 2 >
            std::ssize(header_.columns))
          continue;
        delimiter_ = delimiter;
        if (titles > 0)
          out_.notes.push_back(out_.file + ": " + counted(titles, "line", "lines") +
                               " above the header skipped");
        for (const auto& [field, message] : header_.faults(options_.columns))
          report(field, message);
        if (faults_ == 0 && !header_.ignored().empty())
          out_.notes.push_back("these columns of " + out_.file +
                               " are ignored: " + joined(header_.ignored()));
        return faults_ == 0;
      }
      if (line.find_first_not_of(",;\t \"") != std::string_view::npos) ++titles;
    }
    line_ = 1;
    report("", "there is no header that names the columns time, runSeconds and gpus" +
                   (widest.cells.empty() ? "" : widest.advice()));
    return false;
  }

  void read_csv(std::string_view text) {
    DecimalMarks marks(delimiter_);
    int lines = 0;
    for (std::string_view rest = text; !rest.empty();) {
      if (const auto cells = csv_cells(take_row(rest, {&delimiter_, 1}, lines), delimiter_)) {
        for (std::size_t i = 0; i < std::min(cells->size(), header_.cells.size()); ++i) {
          if (header_.columns[i] < kQueue) marks.learn((*cells)[i]);
          if (may_be_date(header_.columns[i])) dates_.learn((*cells)[i]);
        }
      }
    }
    while (!text.empty()) {
      if (const auto cells = csv_cells(next_row(text, {&delimiter_, 1}), delimiter_)) {
        read_row(*cells, marks);
      } else {
        report("", "a quote is misplaced or is not closed");
      }
    }
  }

  void read_row(const std::vector<std::string>& cells, const DecimalMarks& marks) {
    if (std::all_of(cells.begin(), cells.end(), [](const auto& cell) { return cell.empty(); }))
      return;
    if (cells.size() > header_.cells.size()) {
      return report("", "has " + std::to_string(cells.size()) + " cells, but the header has " +
                            std::to_string(header_.cells.size()) +
                            (delimiter_ == ',' ? " (a decimal comma needs quotes)" : ""));
    }
    RowCells row;
    for (std::size_t i = 0; i < header_.cells.size(); ++i) {
      const Column column = header_.columns[i];
      if (i >= cells.size() && column < kLimit) return report(header_.cells[i], "is empty");
      if (i >= cells.size() || says_unknown(cells[i])) continue;
      // pandas writes the numbers of its rows into a first column without a name.
      if (i > 0 && header_.cells[i].empty())
        return report("", in_quotes(cells[i]) + " stands in a column without a name");
      if (CsvHeader::is_name(column)) row[column] = cells[i];
      if (column >= kQueue) continue;
      const auto date = may_be_date(column) ? dates_.seconds(cells[i]) : std::nullopt;
      if (const std::string fault = date ? "" : dates_.order_fault(cells[i]); !fault.empty())
        return report(header_.cells[i], in_quotes(cells[i]) + " " + fault);
      if (column == kTime && out_.rows.empty()) out_.has_dates = date.has_value();
      std::optional<std::string> number = date ? std::to_string(*date) : marks.plain(cells[i]);
      if (column == kRun || column == kLimit)
        number = seconds_of_duration(cells[i]).or_else([&] { return number; });
      if (column == kTime && out_.has_dates != date.has_value())
        return report(header_.cells[i], in_quotes(cells[i]) + " is not " +
                                            (date ? "a number of seconds" : "a date") +
                                            " like the times above it");
      if (!number)
        return report(
            header_.cells[i],
            in_quotes(cells[i]) + " may have a thousands separator: save numbers without it");
      row[column] = *std::move(number);
    }
    add(row);
  }

  const TraceOptions& options_;
  TraceTable out_;
  int line_ = 0, lines_taken_ = 0;
  std::int64_t faults_ = 0;
  char delimiter_ = ',';
  CsvHeader header_;
  DateCells dates_;
  std::map<std::string, std::int64_t> left_out_;  // The rows are counted by cause.
};

/// The reader opens and unpacks the file.
struct TableSink : reader::Sink {
  void object(const reader::Object& /*object*/) override {}
  void error(Error error) override { table.errors.push_back(std::move(error)); }
  bool plain_text(std::string_view text, std::string_view file) override {
    table = read_table_text(text, file, options);
    return true;
  }

  TraceOptions options;
  TraceTable table;
};

}  // namespace

bool is_table(std::string_view file) {
  return has_ending(file, ".csv") || has_ending(file, ".tsv") || has_ending(file, ".swf");
}

TraceTable read_table_text(std::string_view text, std::string_view file,
                           const TraceOptions& options) {
  return TableReader(file, options).read(text);
}

TraceTable read_table(const std::string& path, const TraceOptions& options) {
  TableSink sink;
  sink.options = options;
  reader::read_path(path, {}, sink);
  return std::move(sink.table);
}

std::int64_t count_dates_from_first(std::span<TraceTable> tables) {
  std::int64_t first = INT64_MAX;
  for (const TraceTable& table : tables) {
    if (table.has_dates && !table.rows.empty()) first = std::min(first, table.rows[0].arrival);
  }
  for (TraceTable& table : tables) {
    for (TraceRow& row : table.rows) row.arrival -= table.has_dates ? first : 0;
  }
  return first == INT64_MAX ? 0 : first;
}

void check_queues(const RowCluster& cluster, TraceTable& table) {
  std::map<std::string, std::string> faults;
  std::vector<Error> errors, warnings;
  for (const TraceRow& row : table.rows) {
    if (faults.contains(row.queue)) continue;
    const Where where{table.file, row.line, 0, "", "queue"};
    if (const std::string& fault = faults[row.queue] = cluster.queue_fault(row); !fault.empty())
      errors.push_back({ErrorCode::kInvalidInput, fault + ", so its rows are left out", where});
    if (std::string doubt = cluster.queue_doubt(row); !doubt.empty())
      warnings.push_back({ErrorCode::kInvalidInput, std::move(doubt), where});
  }
  for (Error& each : first_of_each_kind(errors, kMostAlikeInTrace))
    table.errors.push_back(std::move(each));
  for (Error& each : first_of_each_kind(warnings, kMostAlikeInTrace))
    table.warnings.push_back(std::move(each));
  std::erase_if(table.rows, [&](const TraceRow& row) { return !faults.at(row.queue).empty(); });
}

}  // namespace tessera::ingest
