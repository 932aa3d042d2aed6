// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "ingest/fields/field_text.h"
#include "ingest/slurm/conf_text.h"
#include "ingest/slurm/forms.h"
#include "ingest/slurm/job_records.h"
#include "ingest/slurm/node_records.h"
#include "ingest/slurm/sbatch.h"
#include "ingest/tables/csv_cells.h"
#include "ingest/tables/csv_header.h"
#include "ingest/tables/time_cells.h"
#include "model/document/source_text.h"
#include "topology/nodes/integer.h"
#include "topology/text/wording.h"

namespace tessera::ingest::slurm {
namespace {

enum class TextForm : std::uint8_t { kOther, kScript, kConf, kSinfo, kSacct, kJobs, kSession };

/// What follows the prompt "$ ", "me@login:~$ " or "[me@login ~]# ".
std::optional<std::string_view> command_of(std::string_view line) {
  const std::size_t end = std::min(line.find("$ "), line.find("# "));
  const std::string_view prompt = line.substr(0, end);
  const bool named =
      prompt.find('@') != std::string_view::npos &&
      prompt.find_first_of(prompt.ends_with(']') ? "\"=#" : "\"=# ") == std::string_view::npos;
  if (end != std::string_view::npos && (named || line.starts_with("$ ")))
    return line.substr(end + 2);
  return line == "$" ? std::optional<std::string_view>("") : std::nullopt;
}

/// Slurm writes bars or blanks, and no quotes. Other delimiters come from a spreadsheet.
std::vector<std::string> cells_of(std::string_view line, char delimiter) {
  if (delimiter != '|' && delimiter != ' ')
    return csv_cells(line, delimiter).value_or(std::vector{std::string(line)});
  std::vector<std::string> cells = split(line, delimiter == '|' ? "|" : " \t", delimiter == '|');
  for (std::string& cell : cells) cell = std::string(Lines{"", 0, cell}.trimmed());
  return cells;
}

/// Moves `text` to the header of sacct, which may stand below titles or below its command.
bool move_to_history(Lines& text) {
  constexpr int kMostTitles = 20;
  constexpr std::size_t kLookedAt = 1 << 16;
  Lines head{text.rest.substr(0, kLookedAt), text.number};
  while (head.number <= kMostTitles && head.next()) {
    if (!sacct_delimiter(head.trimmed())) continue;
    while (text.number < head.number) text.next();
    return true;
  }
  return false;
}

TextForm table_form(std::string_view header) {
  if (header.find_first_of("\"{[=") != std::string_view::npos ||
      header.find(": ") != std::string_view::npos)
    return TextForm::kOther;
  const std::vector<std::string> names = split(header, " \t|");
  const auto has = [&](const char* name) {
    return std::find(names.begin(), names.end(), name) != names.end();
  };
  if (has("JobID") || has("JobIDRaw")) return TextForm::kSacct;
  if (has("JOBID")) return TextForm::kJobs;
  if (sacct_delimiter(header)) return TextForm::kSacct;
  return has("NODELIST") || has("HOSTNAMES") ? TextForm::kSinfo : TextForm::kOther;
}

/// Moves `text` to the header of a table.
TextForm form_of(Lines& text) {
  constexpr std::size_t kLookedAt = 1 << 20;
  Lines head{text.rest.substr(0, kLookedAt), text.number};
  while (head.next() && (head.trimmed().empty() || head.trimmed()[0] == '#')) {
    if (head.line.starts_with("#SBATCH")) return TextForm::kScript;
  }
  const std::string_view line = head.trimmed();
  if (line.empty() || line[0] == '{' || line[0] == '-' || line[0] == '#') return TextForm::kOther;
  if (command_of(line)) return TextForm::kSession;
  if (line.starts_with("JobId=")) return TextForm::kJobs;
  const std::size_t sign = line.find_first_of("=:\"[");
  if ((sign != std::string_view::npos && line[sign] == '=') ||
      lower_case(line.substr(0, 8)) == "include ")
    return !text.rest.starts_with("#!") && has_conf_lines(text) ? TextForm::kConf
                                                                : TextForm::kOther;
  // With -l a date comes first.
  if (table_form(line) == TextForm::kOther && split(line, " :").size() == 7) head.next();
  const TextForm form = table_form(head.trimmed());
  while (form != TextForm::kOther && text.number < head.number) text.next();
  return form;
}

void check_columns(Site& site, const Record& header, bool history, char delimiter) {
  if (!history) {
    if (!header["state statecomplete"] && header["nodesaiot nodesai reason"])
      Field{"STATE", "", 0}.refuse(
          "this output of sinfo does not say what each node does: use plain sinfo");
    return;
  }
  site.has_history = true;
  const std::string lacks = delimiter == ' '                    ? "| between its columns"
                            : !header["start"]                  ? "column Start"
                            : !header["end elapsed elapsedraw"] ? "column End"
                                                                : "";
  const std::string weak = !header["submit eligible"]                       ? "column Submit"
                           : !header["alloctres reqtres allocgres reqgres"] ? "column AllocTRES"
                                                                            : "";
  if (!(lacks + weak).empty())
    site.history_fault = site.file + " has no " + (lacks.empty() ? weak : lacks);
  if (!lacks.empty()) Field().refuse("the " + lacks + " (right: " + kSacctCommand + ")");
}

bool is_one_of(const std::string& name, std::string_view names) {
  return lower_case(names).contains(" " + lower_case(name) + " ");
}

bool is_free_text(const std::string& column) {
  return is_one_of(
      column,
      " Constraints JobName REASON SubmitLine Comment AdminComment SystemComment Extra WorkDir ");
}

/// Returns false if the column has a fixed form, and the cell does not.
bool suits(const std::string& column, const std::string& cell) {
  if (is_one_of(column, " Submit Eligible Start End "))
    return is_one_of(cell, " Unknown None ") ||
           (cell.size() > 8 && topology::parse_digits(cell.substr(0, 4)));
  if (is_one_of(column, " JobID JobIDRaw NNodes "))
    return topology::parse_digits(cell.substr(0, 1)).has_value();
  if (is_one_of(column, " ReqTRES AllocTRES "))
    return cell.empty() || cell.find('=') != std::string::npos;
  return !is_one_of(column, " State ") ||
         (cell.size() > 3 &&
          std::all_of(cell.begin(), cell.begin() + 3, [](char c) { return c >= 'A' && c <= 'Z'; }));
}

/// What people wrote may hold the separator. Each such column takes as many of the further cells as
/// leaves the columns after it in their form.
void join_free_text(const std::vector<std::string>& names, std::vector<std::string>& cells) {
  for (auto name = names.begin(); name != names.end() && cells.size() > names.size(); ++name) {
    if (!is_free_text(*name)) continue;
    const auto next = std::find_if(name + 1, names.end(), is_free_text);
    const auto first = cells.begin() + (name - names.begin());
    auto last = first + (std::ssize(cells) - std::ssize(names));
    const auto is_no_feature = [](const std::string& cell) {
      return cell.empty() || cell.find(' ') != std::string::npos;
    };
    if (next != names.end() && is_one_of(*name, " Constraints "))
      last = first->empty() ? first : std::find_if(first + 1, last + 1, is_no_feature) - 1;
    while (next != names.end() && last != first && !std::equal(name + 1, next, last + 1, suits))
      --last;
    *first = joined(std::vector(first, last + 1), "|");
    cells.erase(first + 1, last + 1);
  }
}

/// Rewrites the dates of a row as seconds since 1970, unless they have the form of sacct.
class RowDates {
 public:
  RowDates(const std::vector<std::string>& names, Lines rows, char delimiter) {
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (is_one_of(names[i], " Submit Eligible Start End ")) columns_.emplace_back(i, names[i]);
    }
    while (!columns_.empty() && rows.next()) {
      const std::vector<std::string> cells = cells_of(rows.line, delimiter);
      if (cells.size() != names.size()) continue;
      for (const auto& [i, name] : columns_) {
        if (has_form_of_sacct(cells[i])) return;
        dates_.learn(cells[i]);
      }
    }
  }

  void rewrite(std::vector<std::string>& cells) const {
    for (const auto& [i, name] : columns_) {
      if (has_form_of_sacct(cells[i])) continue;
      if (const auto seconds = dates_.seconds(cells[i])) {
        cells[i] = std::to_string(*seconds);
      } else if (const std::string fault = dates_.order_fault(cells[i]); !fault.empty()) {
        Field{name, cells[i], 0}.refuse(fault);
      }
    }
  }

 private:
  static bool has_form_of_sacct(const std::string& cell) {
    return cell.size() == std::strlen("2026-01-05T10:00:00") && cell[10] == 'T';
  }

  std::vector<std::pair<std::size_t, std::string>> columns_;
  DateCells dates_;
};

void read_table(Site& site, Lines text, bool history, const std::string& partition) {
  const std::string_view header = text.trimmed();
  const char delimiter = header.contains('|') ? '|' : sacct_delimiter(header).value_or(' ');
  // A row of a spreadsheet may begin or end with an empty cell.
  const auto whole = [&] { return delimiter == '\t' ? text.line : text.trimmed(); };
  const std::vector<std::string> names = cells_of(whole(), delimiter);
  Record columns;
  for (const std::string& name : names) columns.set({name, name, text.number});
  check_columns(site, columns, history, delimiter);
  const RowDates dates(names, text, delimiter);
  int rows = 0;
  while (text.next()) {
    const std::string_view line = text.trimmed();
    if (line.find_first_not_of(",;") == std::string_view::npos || line == header) continue;
    // The log of a terminal ends with a prompt.
    if (history && (command_of(line) || command_of(std::string(line) + " "))) continue;
    ++rows;
    const bool good = site.attempt(text.number, [&] {
      std::vector<std::string> cells = cells_of(whole(), delimiter);
      join_free_text(names, cells);
      if (cells.size() + 1 == names.size() && names.back() == "NODELIST") cells.emplace_back();
      if (cells.size() != names.size())
        Field{"", std::string(line), 0}.refuse("has " +
                                               counted(std::ssize(cells), "column", "columns") +
                                               ", the header " + std::to_string(names.size()));
      dates.rewrite(cells);
      Record row;
      row.set({"PARTITION", partition, text.number});
      for (std::size_t i = 0; i < names.size(); ++i)
        row.set({names[i], std::move(cells[i]), text.number});
      history ? read_past_job(site, row, text.number)
              : read_nodes(site, row, NodeFacts::Source::kSinfo);
    });
    if (history && !good) site.history_fault = site.file + " has rows with errors";
  }
  if (history && rows == 0)
    Field().refuse("a job: without --starttime, sacct lists only the jobs of today");
}

/// True if it has nothing but comments and blank lines.
bool is_empty_script(Lines script) {
  while (script.next()) {
    const std::string_view line = script.trimmed();
    if (!line.empty() && (line[0] != '#' || line.starts_with("#SBATCH"))) return false;
  }
  return true;
}

/// Returns true if these lines of a script begin a here-document or leave a quote open.
bool has_open_text(std::string_view lines) {
  return lines.find("<<") != std::string_view::npos ||
         std::count(lines.begin(), lines.end(), '"') % 2 == 1;
}

/// The topology of "scontrol show topology NAME", or the partition of "sinfo -p NAME"; else empty.
std::string subject_of(const std::vector<std::string>& words) {
  for (std::size_t i = 1; i + 1 < words.size(); ++i) {
    const bool names = words[0] == "sinfo" ? words[i] == "-p"
                                           : words[0] == "scontrol" && words[i].starts_with("topo");
    if (names && words[i + 1].find_first_of("=,|") == std::string::npos) return words[i + 1];
  }
  return {};
}

void read_form(Site& site, TextForm form, const Lines& text, const std::string& subject) {
  if (form == TextForm::kSacct && !site.in_trace)
    return site.warn("is history, and counts only with simulate --trace", site.at(text.number));
  if (form != TextForm::kSacct && site.in_trace)
    return site.warn("is no history, and does not count with --trace", site.at(text.number));
  if (form == TextForm::kJobs)
    Field().refuse("the output of squeue --json: this form of it is not read");
  if (form == TextForm::kConf) return read_conf(site, text, subject);
  if (form != TextForm::kScript) return read_table(site, text, form == TextForm::kSacct, subject);
  if (is_empty_script(text))
    Field().refuse("a command or an #SBATCH line: the script is empty, and is no job");
  SbatchOptions options, script;
  script.add_script(site, text);
  if (site.role == Role::kRequest) options.add_environment();
  options.add_defaults(script);
  options.submit(site, site.file, 1);
}

class SessionReader {
 public:
  explicit SessionReader(Site& site) : site_(site) {}

  void read(Lines text) {
    while (text.next()) {
      const std::vector<std::string> words = shell_words(command_of(text.trimmed()).value_or(""));
      Lines output{text.rest, text.number};
      for (Lines next = text; next.next() && !command_of(next.trimmed());) text = next;
      output.rest.remove_suffix(text.rest.size());
      if (!words.empty()) site_.attempt(output.number, [&] { take(words, output); });
    }
  }

 private:
  void take(const std::vector<std::string>& words, Lines output) {
    if (words[0] == "sbatch") return submit({words.begin() + 1, words.end()}, output);
    const int line = output.number;
    const TextForm form = form_of(output);
    if (form == TextForm::kScript || output.rest.starts_with("#!")) {
      (scripts_[base_name(words.back())] = {}).add_script(site_, output);
    } else if (form != TextForm::kOther && form != TextForm::kJobs) {
      read_form(site_, form, output, subject_of(words));
    } else if (output.rest.starts_with('{') || words.back().ends_with("topology.yaml")) {
      read_inner_objects(site_, output.rest,
                         site_.file + " (below line " + std::to_string(line) + ")");
    } else {
      site_.warn("what " + ingest::in_quotes(words[0]) + " did or printed is not read",
                 site_.at(line));
    }
  }

  void submit(const std::vector<std::string>& words, Lines output) {
    SbatchOptions options;
    const std::string script = options.add(words, output.number);
    if (const auto shown = scripts_.find(base_name(script)); shown != scripts_.end()) {
      options.add_defaults(shown->second);
    } else if (!script.empty()) {
      site_.warn("the log does not show " + ingest::in_quotes(script) +
                     ": only the options of this line count",
                 site_.at(output.number));
    }
    Job& job = options.submit(site_, script.empty() ? "wrap" : script, output.number);
    while (output.next()) {
      if (!output.trimmed().starts_with("Submitted batch job ")) continue;
      job.name = split(output.trimmed(), " ")[3];
      job.has_id = true;
      if (!options.names_job()) job.slurm_name = job.name;
    }
  }

  Site& site_;
  std::map<std::string, SbatchOptions> scripts_;
};

}  // namespace

bool read_text_form(Site& site, std::string_view text) {
  Lines lines{text};
  const std::size_t directive = text.starts_with("#!") ? text.find("\n#SBATCH") : std::string::npos;
  const bool may_write_scripts =
      site.file.ends_with(".sh") && has_open_text(text.substr(0, directive));
  const bool named = site.file.ends_with(".sbatch") || site.file.ends_with(".slurm") ||
                     (directive != std::string::npos && !may_write_scripts);
  const TextForm form = named                                     ? TextForm::kScript
                        : site.in_trace && move_to_history(lines) ? TextForm::kSacct
                                                                  : form_of(lines);
  if (form == TextForm::kOther) return false;
  // Old files hold names and comments in other encodings. What is kept must be UTF-8.
  std::string ascii;
  if (reader::find_bad_byte(text)) {
    ascii = text;
    std::replace_if(
        ascii.begin(), ascii.end(), [](char c) { return c == 0 || (c & 0x80) != 0; }, '?');
    const int header = std::exchange(lines, {ascii}).number;
    while (lines.number < header) lines.next();
  }
  site.attempt(std::max(lines.number, 1), [&] {
    form == TextForm::kSession && !site.in_trace ? SessionReader(site).read(lines)
                                                 : read_form(site, form, lines, "");
  });
  return true;
}

}  // namespace tessera::ingest::slurm
