// SPDX-License-Identifier: Apache-2.0
#include "app/report_output.h"

#include <algorithm>
#include <cctype>
#include <filesystem>

#include "app/console/command_error.h"
#include "app/console/file_writer.h"
#include "app/console/signals.h"
#include "app/console/terminal.h"
#include "topology/text/shell_word.h"

namespace tessera::app {
namespace {

std::string remembered_command;

}  // namespace

void remember_command(int argc, char** argv) {
  remembered_command = "tessera";
  for (int i = 1; i < argc; ++i) remembered_command += " " + shell_word(argv[i]);
}

const std::string& command_text() { return remembered_command; }

void add_report_flag(CLI::App& command, std::string& file) {
  command.add_option("--report", file, "Write the result with plots to this HTML file")
      ->check(named_path())
      ->type_name("FILE");
}

void require_writable(const std::string& path) {
  // To open a pipe twice would end its reader.
  if (std::error_code unused; path.empty() || std::filesystem::is_other(path, unused)) return;
  FileWriter probe(path);
  if (!probe.good()) throw CommandError(Exit::kNotFound, probe.finish().error().text());
}

void tell_write_error(const Error& error, Messages& messages, ExitCode& exit) {
  messages.error(error);
  exit.add(error.code == ErrorCode::kInternal ? Exit::kInternal : Exit::kNotFound);
}

bool save_file(const std::string& path, const std::string& text, Messages& messages,
               ExitCode& exit) {
  const Result<void> written = path.empty() ? Result<void>() : write_file(path, text);
  if (!written) tell_write_error(written.error(), messages, exit);
  return written.has_value();
}

void show_report(const output::Report& report, const OutputFlags& output, const std::string& file,
                 Messages& messages, ExitCode& exit) {
  if (!write_stdout(output.format == "json" ? report.json : report.text(!output.no_headers)))
    exit.add(Exit::kInternal);
  if (Interruption::came()) return exit.add(Exit::kInterrupted);
  if (!file.empty() && save_file(file, report.html(command_text()), messages, exit))
    messages.note("the report is in " + file);
}

}  // namespace tessera::app
